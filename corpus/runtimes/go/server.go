// A durable store on net/http. ../README.md describes its interface and its bug.
package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log"
	"maps"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
)

const folder, file = "/data", "/data/store"

var (
	mutex  sync.Mutex
	values = map[string]int{}
)

func syncFolder() error {
	handle, err := os.Open(folder)
	if err != nil {
		return err
	}
	return errors.Join(handle.Sync(), handle.Close())
}

func writeSynced(path string, data []byte) error {
	handle, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = handle.Write(data)
	return errors.Join(err, handle.Sync(), handle.Close())
}

func save(data []byte) error {
	path := file
	if os.Getenv("FIXED") != "" {
		path += ".new"
	}
	if err := writeSynced(path, data); err != nil {
		return err
	}
	if path != file {
		if err := os.Rename(path, file); err != nil {
			return err
		}
	}
	return syncFolder()
}

func store(w http.ResponseWriter, key string, value int) {
	next := maps.Clone(values)
	next[key] = value
	data, _ := json.Marshal(next)
	if err := save(data); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	values = next
}

// handle reads the body before it takes the lock, so that a slow client holds up nobody.
func handle[Body any](pattern string, serve func(http.ResponseWriter, string, Body)) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		var body Body
		if r.Method != http.MethodGet && json.NewDecoder(r.Body).Decode(&body) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		mutex.Lock()
		defer mutex.Unlock()
		serve(w, r.URL.Path, body)
	})
}

func main() {
	data, err := os.ReadFile(file)
	if len(data) > 0 {
		err = json.Unmarshal(data, &values)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Fatal(err)
	}
	if err := syncFolder(); err != nil {
		log.Fatal(err)
	}

	handle("PUT /", store)
	handle("GET /set", func(w http.ResponseWriter, _ string, _ any) {
		elements := []int{}
		for key, value := range values {
			if strings.HasPrefix(key, "/set/") {
				elements = append(elements, value)
			}
		}
		json.NewEncoder(w).Encode(elements)
	})
	handle("GET /registers/{key}", func(w http.ResponseWriter, key string, _ any) {
		if value, ok := values[key]; ok {
			json.NewEncoder(w).Encode(value)
		} else {
			w.WriteHeader(http.StatusNotFound)
		}
	})
	handle("POST /registers/{key}", func(w http.ResponseWriter, key string, swap struct{ From, To int }) {
		switch value, ok := values[key]; {
		case !ok:
			http.Error(w, "null", http.StatusConflict)
		case value != swap.From:
			http.Error(w, strconv.Itoa(value), http.StatusConflict)
		default:
			store(w, key, swap.To)
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
