// Keeps notes in files, and caches for an hour those that were read.
package main

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/golang-lru/v2/expirable"
)

func main() {
	cache := expirable.NewLRU[string, []byte](10_000, nil, time.Hour)
	locate := func(id string) string { return filepath.Join("/tmp", filepath.Base(id)) }
	serve(
		func(_ context.Context, id string, text []byte) error { return os.WriteFile(locate(id), text, 0o600) },
		func(_ context.Context, id string) ([]byte, error) {
			if text, ok := cache.Get(id); ok {
				return text, nil
			}
			text, err := os.ReadFile(locate(id))
			if err == nil {
				cache.Add(id, text)
			}
			return text, err
		},
	)
}
