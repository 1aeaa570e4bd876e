// Command echo is the service that the tests reach through the gateway.
package main

import (
	"context"
	"log"

	"muster.sh/muster/internal/dev/echo"
)

func main() {
	if err := echo.Serve(context.Background()); err != nil {
		log.Fatal(err)
	}
}
