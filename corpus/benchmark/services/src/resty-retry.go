// Passes notes on to the store, and retries a request that fails.
package main

import (
	"context"
	"errors"

	"github.com/go-resty/resty/v2"
)

func check(response *resty.Response, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	if !response.IsSuccess() {
		return nil, errors.New(response.Status())
	}
	return response.Body(), nil
}

func main() {
	client := resty.New().SetBaseURL("http://store:8080/notes").SetRetryCount(3)
	serve(
		func(ctx context.Context, id string, text []byte) error {
			_, err := check(client.R().SetContext(ctx).SetBody(text).Put(id))
			return err
		},
		func(ctx context.Context, id string) ([]byte, error) {
			return check(client.R().SetContext(ctx).Get(id))
		},
	)
}
