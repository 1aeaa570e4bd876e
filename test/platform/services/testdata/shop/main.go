// Command shop is a test service. Its subcommand is a client that continuously sends requests to the service.
package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	if len(os.Args) == 3 && os.Args[1] == "visit" {
		visit(os.Args[2])
	}
	if len(os.Args) == 2 && os.Args[1] == "log" {
		writeLog()
		return
	}
	if len(os.Args) == 2 && os.Args[1] == "exit-late" {
		time.Sleep(4 * time.Second)
		os.Exit(1)
	}
	if why := os.Getenv("BROKEN"); why != "" {
		fmt.Fprintln(os.Stderr, why)
		os.Exit(3)
	}
	greeting, err := os.ReadFile("/etc/shop/greeting")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		if os.Getenv("LEVEL") == "failing" { // Only response metrics reveal this failure.
			w.WriteHeader(http.StatusInternalServerError)
		}
		fmt.Fprintf(w, "%s %s", greeting, os.Getenv("LEVEL"))
	})
	fmt.Fprintln(os.Stderr, http.ListenAndServe(":8080", nil))
	os.Exit(1)
}

// writeLog writes one line to a private log file at the start, and one line at the stop.
func writeLog() {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	log, err := os.OpenFile("/var/log/shop/access.log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		panic(err)
	}
	banner, err := os.ReadFile("/var/log/shop/banner")
	if err != nil {
		panic(err)
	}
	fmt.Fprintf(log, "%s", banner)
	<-stop
	fmt.Fprint(log, "stopped")
}

// visit prints each response that differs from the previous one, and every failed request.
func visit(url string) {
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for last := ""; ; time.Sleep(10 * time.Millisecond) {
		response, err := client.Get(url)
		if err != nil {
			fmt.Println("FAILED", err)
			continue
		}
		text, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if err != nil {
			fmt.Println("FAILED", err)
		}
		if string(text) != last {
			last = string(text)
			fmt.Println("ANSWER", last)
		}
	}
}
