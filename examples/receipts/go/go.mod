// SPDX-License-Identifier: Apache-2.0

module example.com/receipts

go 1.27

require github.com/lib/pq v1.12.3
