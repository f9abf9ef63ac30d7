// Package alert notifies an SNS topic when a job's health changes. It keeps the last reported
// state of each job in the lock table.
//
// A change is stored after it is published. A crash can repeat a message but does not lose it.
//
// A job that stays failing or overdue gets reminders, which go only to the topic and never share a message with a change.
//
// An incident keeps the function tag that it was opened with, so all its events take the same route.
//
// docs/alerts.md has the rules that users rely on, and docs/operations.md explains each alert.
package alert
