// Writes with go-redis. writers.ts describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	mode, key := os.Args[1], os.Args[3]
	var addresses []string
	for _, port := range strings.Split(os.Args[2], ",") {
		addresses = append(addresses, "127.0.0.1:"+port)
	}
	var client *redis.Client
	if mode == "address" {
		client = redis.NewClient(&redis.Options{Addr: addresses[0]})
	} else {
		client = redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "mymaster", SentinelAddrs: addresses})
	}
	for i := 0; ; i++ {
		if err := client.RPush(context.Background(), key, i).Err(); err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println("ok", i)
		}
		time.Sleep(25 * time.Millisecond)
	}
}
