package main

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/solotick/solotick/functions/orders"
)

func TestErrorsIdentifyMissingTableOrIndex(t *testing.T) {
	for name, remedy := range map[string]string{"nowhere": "Region", "locks": "create the index"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.s.table.name = name
			_, err := w.run()
			for _, want := range []string{`"` + name + `"`, orders.IndexByStatus, "set " + ordersTableVariable, remedy} {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want an error containing %q", err, want)
				}
			}
		})
	}
}
