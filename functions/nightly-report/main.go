// Command nightly-report is a sample job that totals the orders placed since the last report.
// It reads them page by page and then writes a new report.
//
// One report covers any missed ticks. To rebuild a report, rerun only its own tick, which keeps the
// original interval. A forced run of a missed tick adds a report that overlaps the existing one.
//
// Set SOLOTICK_ORDERS_TABLE and SOLOTICK_REPORTS_TABLE to the two table names.
package main

import (
	"github.com/solotick/solotick"
	"github.com/solotick/solotick/functions"
)

// These environment variables hold the two table names. Request errors name the variable to
// check.
const (
	ordersTableVariable  = "SOLOTICK_ORDERS_TABLE"
	reportsTableVariable = "SOLOTICK_REPORTS_TABLE"
)

func main() {
	db := solotick.DynamoDB()
	r := &reporter{
		orders:  byDay{client: db, table: solotick.Table(ordersTableVariable, "with the orders"), pageSize: pageSize},
		reports: reportTable{client: db, table: solotick.Table(reportsTableVariable, "with the reports")},
		logger:  solotick.Logger(),
	}
	solotick.Start(functions.NightlyReport, r.work)
}
