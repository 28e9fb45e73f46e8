// Keeps notes in PostgreSQL, through the pool of database/sql.
package main

import (
	"context"
	"database/sql"
	"log"
	"time"

	_ "github.com/lib/pq"
)

func main() {
	db, err := sql.Open("postgres", "host=db user=postgres sslmode=disable connect_timeout=2")
	if err != nil {
		log.Fatal(err)
	}
	for {
		if _, err := db.Exec("CREATE TABLE IF NOT EXISTS notes (id text PRIMARY KEY, text text)"); err == nil {
			break
		}
		time.Sleep(500 * time.Millisecond)
	}
	serve(
		func(ctx context.Context, id string, text []byte) error {
			_, err := db.ExecContext(ctx, "INSERT INTO notes VALUES ($1, $2) ON CONFLICT DO NOTHING", id, string(text))
			return err
		},
		func(ctx context.Context, id string) (text []byte, err error) {
			err = db.QueryRowContext(ctx, "SELECT text FROM notes WHERE id = $1", id).Scan(&text)
			return text, err
		},
	)
}
