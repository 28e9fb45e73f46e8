// Tests the shop from Go: schism starts it, injects a fault, and checks the calls. Run "go test" in this folder.
package shop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

type object = map[string]any

// send makes a request with JSON, and returns its status.
func send(method, url, token string, body, answer any) (int, error) {
	data, _ := json.Marshal(body)
	request, _ := http.NewRequest(method, url, nil)
	if body != nil {
		request, _ = http.NewRequest(method, url, bytes.NewReader(data))
	}
	request.Header.Set("content-type", "application/json")
	request.Header.Set("authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		return response.StatusCode, fmt.Errorf("%s %s: %s", method, url, text)
	}
	return response.StatusCode, json.Unmarshal(text, answer)
}

// startShop returns a function that calls schism. It removes the containers when its standard input closes.
func startShop(t *testing.T) func(method, path string, body any) object {
	argv := strings.Fields(os.Getenv("SCHISM"))
	if len(argv) == 0 {
		argv = []string{"npx", "schism"}
	}
	command := exec.Command(argv[0], append(argv[1:], "cluster", "--compose", "../compose.yaml")...)
	command.Stderr = os.Stderr
	input, _ := command.StdinPipe()
	output, _ := command.StdoutPipe()
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { input.Close(); command.Wait() })
	var started struct{ URL, Token string }
	if err := json.NewDecoder(output).Decode(&started); err != nil {
		t.Fatal(err)
	}
	return func(method, path string, body any) (answer object) {
		if _, err := send(method, started.URL+path, started.Token, body, &answer); err != nil {
			t.Error(err)
		}
		return answer
	}
}

func TestBalancesAddUp(t *testing.T) {
	schism := startShop(t)
	api := fmt.Sprint("http://", schism("GET", "/nodes", nil)["api"].(object)["addresses"].(object)["3000"])

	schism("POST", "/faults", object{"fault": "slow:api-db:20ms"})
	var clients sync.WaitGroup
	for client := 0; client < 6; client++ {
		clients.Add(1)
		go func(client int) {
			defer clients.Done()
			for n := 0; n < 3; n++ {
				send("POST", api+"/transfers", "", object{"from": client % 3, "to": (client + 1) % 3, "amount": 1 + client + n}, new(any))
			}
		}(client)
	}
	clients.Wait()
	schism("DELETE", "/faults", nil)

	read := schism("POST", "/calls", object{"f": "read"})
	var balances []int
	if _, err := send("GET", api+"/accounts", "", nil, &balances); err != nil {
		t.Fatal(err)
	}
	schism("POST", fmt.Sprint("/calls/", read["id"]), object{"outcome": "ok", "value": balances})

	if result := schism("POST", "/check", object{"model": "bank", "options": object{"total": 300}}); result["outcome"] != "valid" {
		t.Error(result["message"])
	}
}
