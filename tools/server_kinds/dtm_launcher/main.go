// SPDX-License-Identifier: Apache-2.0

// Runs a dtm server without its admin pages, which the stock program fetches from another site.
package main

import "github.com/dtm-labs/dtm/dtmsvr/entry"

func main() {
	version := "v1.19.0"
	entry.Main(&version)
	select {}
}
