// Posts an order to each URL. net/http itself resends a request with Idempotency-Key if a reused connection breaks.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
)

func send(method, url, body string) string {
	request, _ := http.NewRequest(method, url, strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", "k1")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		log.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return fmt.Sprintf("%s %d %s", text, response.StatusCode, response.Header.Get("Idempotency-Replayed"))
}

func main() {
	for _, url := range os.Args[1:] {
		send("GET", url, "") // opens the connection that the POST reuses
		fmt.Println(send("POST", url, `{"item":"tea"}`))
	}
}
