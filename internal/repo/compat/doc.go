// Package compat tests compatibility with earlier releases. Programs written for a release
// must keep working, and their stored data must stay readable. Run the tests with `make
// compat`.
//
// Additions and changes to human-readable text are compatible. The Go version and dependency
// versions are not covered.
//
// # Recorded releases
//
// Recordings are in testdata, in a directory named after the release's tag or commit. The release's own
// code generated these files:
//
//   - program.go and constructs.go use every exported name and must still compile. A type may
//     move if an alias remains.
//   - tables.json holds the items and events that jobs produced, and the results of reading
//     them an hour later.
//   - interrupted.json holds the items of jobs with FinishWithin in the middle of a tick. The
//     current code must finish each tick and write each page once.
//   - results.json holds the responses of handlers that succeed, with and without a loop.
//   - documents.json holds each public JSON document, with every field set.
//   - schemas.json holds the event schemas.
//   - parameters.json holds a stack's manifest from Parameter Store.
//   - terminal.json holds the CLI's commands, flags and output.
//   - variables.json lists environment variables. The test checks only that the source still
//     contains their names.
//
// An older release keeps a file only if no later release supersedes that file. A program supersedes an
// older program if it uses all the same names. A JSON file supersedes an older file that differs only in
// random IDs and the order of events.
//
// The release's infra/cdk package must also compile against the current root module.
//
// Other tests build releases from the Git history. They run the handlers and unit tests in the directory
// python, which needs python3, and let a release finish the ticks that the current code has interrupted.
// A release's calendar tests run against the current calendars of all three languages, which also needs Node.js.
// With -short, each of those tests builds only the oldest and the newest release that it covers. The
// recordings of all releases are always checked.
//
// # Record a release
//
// This command checks all recordings. If they pass, it writes testdata/v0.2.0 from the working tree,
// and deletes the files that the new release supersedes:
//
//	go test -tags compat -timeout 40m ./internal/repo/compat -run TestCompatibleWithReleases -record v0.2.0
//
// Then append the release to allReleases.
//
// When the oldest release is no longer supported, remove it from allReleases, and delete its directory if it has one.
// Recordings are Go source or JSON, because compiled export data stays readable for only two Go releases.
//
// Fixing a wrong result is not a breaking change. Edit the recording manually and give the
// reason in the commit message.
package compat
