// The HTTP interface of the services in Go that keep notes.
package main

import (
	"context"
	"io"
	"log"
	"net/http"
	"time"
)

// serve calls write for PUT /notes/ID, and read for GET, with a deadline. An error is a 503.
func serve(
	write func(ctx context.Context, id string, text []byte) error,
	read func(ctx context.Context, id string) ([]byte, error),
) {
	http.HandleFunc("/notes/{id}", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		ctx, cancel := context.WithTimeout(r.Context(), 2*time.Second)
		defer cancel()
		var text []byte
		if err == nil && r.Method == http.MethodPut {
			err = write(ctx, r.PathValue("id"), body)
		} else if err == nil {
			text, err = read(ctx, r.PathValue("id"))
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("content-type", "text/plain")
		w.Write(text)
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
