//go:build compat

package compat

// upgradeSteps are the changelog's steps from the latest release, as edits of that release's samples and
// of its recorded interface. A new release starts with an empty list.
var upgradeSteps = []step{
	{named: "--tick-event", files: "terminal.json", old: `"--tick-event",`},
	{named: "LastQueued", files: "documents.json", old: `"Pending"`, new: `"LastQueued"`},
	{named: "PauseInEffect", files: "documents.json", old: `"Rests"`, new: `"PauseInEffect"`},
}
