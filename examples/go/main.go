// Example gRPC clients for Weir. docs/grpc.md explains how to generate the stubs.
package main

import (
	"log"
	"os"
)

const usage = `usage:
  example create-topic ADDRESS TOPIC
  example publish ADDRESS TOPIC KEY VALUE...
  example subscribe ADDRESS GROUP TOPIC
  example work ADDRESS GROUP TOPIC`

func main() {
	log.SetFlags(0)
	if len(os.Args) < 4 {
		log.Fatal(usage)
	}
	var err error
	switch command, address, args := os.Args[1], os.Args[2], os.Args[3:]; {
	case command == "create-topic" && len(args) == 1:
		err = createTopic(address, args[0])
	case command == "publish" && len(args) > 2:
		err = publish(address, args[0], args[1], args[2:])
	case command == "subscribe" && len(args) == 2:
		err = subscribe(address, args[0], args[1])
	case command == "work" && len(args) == 2:
		err = work(address, args[0], args[1])
	default:
		log.Fatal(usage)
	}
	if err != nil {
		log.Fatal(err)
	}
}
