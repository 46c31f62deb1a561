// SPDX-License-Identifier: Apache-2.0

// A reverse proxy made of Fiber's idempotency and proxy middleware, with records in memory.
package main

import (
	"flag"
	"log"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/gofiber/fiber/v3/middleware/idempotency"
	"github.com/gofiber/fiber/v3/middleware/proxy"
)

func main() {
	listen := flag.String("listen", "", "the address for clients, as host:port")
	upstream := flag.String("upstream", "", "the URL of the service")
	flag.Parse()
	if *listen == "" || *upstream == "" {
		log.Fatal("both -listen and -upstream are required")
	}

	protect := idempotency.New(idempotency.Config{KeyHeader: "Idempotency-Key"})
	// Fiber refuses upstreams on loopback unless this policy allows them.
	policy := proxy.SecurityPolicy{AllowPrivateIPs: true}
	forward := proxy.Balancer(proxy.Config{Servers: []string{*upstream}, Timeout: time.Minute, SecurityPolicy: &policy})

	server := fiber.New()
	server.Use(protect, forward)
	log.Fatal(server.Listen(*listen, fiber.ListenConfig{DisableStartupMessage: true}))
}
