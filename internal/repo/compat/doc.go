// Package compat holds no code. Its tests, which `make compat` runs, hold this tree to
// what earlier releases promised: a program that was written against one of them works,
// and what was stored then is read as it was.
//
// # What a release promises
//
// Each has a folder in testdata, which its own code has written:
//
//   - program.go and constructs.go use every name that its packages export. They must
//     compile. A type that has moved is no break where an alias is left at its old place.
//   - tables.json has what jobs left in a table and on the bus, and what was read there an
//     hour later: by the next run, by a client of the lock, by an operator, in the history.
//   - documents.json has what others read and write as JSON, with a value in each field,
//     schemas.json the descriptions of the events, and parameters.json what a stack says of
//     itself in the Parameter Store.
//   - terminal.json has the commands with the values that their flags take, and what they
//     answer.
//   - variables.json has the names of environment variables. Here the code is searched for
//     them: that it still does the same with one is for other tests.
//
// The directory is named after the release's tag or commit. The infra/cdk package of that
// commit must compile against the current root module.
//
// More of everything is no break, and texts for people may change. The module's Go version
// and those of its dependencies are no part of the promise.
//
// # To record a release
//
//	go test -tags compat ./internal/repo/compat -record v0.2.0
//
// writes testdata/v0.2.0 from this tree. From then on it counts with the others; remove
// one when its promise ends. All of it is Go or JSON, because compiled export data is
// readable for two Go releases only.
//
// # When a wrong result was corrected
//
// That is no break. Correct it on record too, by hand, and let the commit say why.
package compat
