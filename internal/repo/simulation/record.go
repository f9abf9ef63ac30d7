package simulation

import (
	"net/url"
	"os"
	"path/filepath"
)

// transcriptsVariable names a directory. If it is set, each simulation stores its transcript there, so that
// .ci/compare-transcripts can show what a change does to the commands' output and the alerts.
const transcriptsVariable = "TEST_TRANSCRIPTS"

// record appends the transcript to the file of its test.
func (s *Installation) record() {
	dir := os.Getenv(transcriptsVariable)
	if dir == "" {
		return
	}

	const maxName = 240
	name := url.PathEscape(s.Name())
	file, err := os.OpenFile(filepath.Join(dir, name[:min(len(name), maxName)]), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	s.Must(err)

	_, err = file.WriteString(s.Transcript())
	s.Must(err)
	s.Must(file.Close())
}
