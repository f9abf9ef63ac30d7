// Package cost holds no code: its tests make the tables of docs/cost.md from what they count
// and from list prices, and fail where the page has others.
package cost
