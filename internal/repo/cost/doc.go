// Package cost holds the data behind docs/cost.md. Its tests calculate the page's tables from
// request counts and list prices, and fail if the page differs. Run `make docs` to update it.
//
// docs/cost.md states the assumptions of the calculations.
package cost
