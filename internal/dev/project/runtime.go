package project

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// findRuntime locates a command's runtime. The error says what to install.
func (l *loader) findRuntime(ctx context.Context, c command) (*Runtime, error) {
	codeErr := l.findCode(&c)
	if err := errors.Join(c.err, codeErr); err != nil {
		if c.adopted != nil { // also report input errors and missing values, to save the user a second attempt
			err = errors.Join(err, c.adopted.Trigger.InputErr)
			if codeErr == nil || c.needsBuild() { // other errors from findCode already suggest the missing flags
				err = withNotes(err, c.adopted.missing)
			}
		}
		return nil, err
	}

	name := c.words[0]
	handler := c.words[len(c.words)-1]
	search := c.dir
	if c.code.Inline != "" && !c.fromFlag { // inline code is stored in the cache, but .venv is in the project
		search, _ = os.Getwd()
	}

	isNode := name == nodeClient
	program, err := findProgram(name, search)
	if err != nil && isNode {
		name = "node"
		if program, err = findProgram(name, search); err == nil {
			client, err := l.cacheFile("client.mjs", builtinNodeClient)
			if err != nil {
				return nil, err
			}
			c.words = slices.Insert(slices.Clone(c.words), 1, client)
			if c.code.Runtime != "" { // the handling of callbacks depends on the version
				c.words = append(c.words, c.code.Runtime)
			}
		}
	}
	if err != nil {
		return nil, executableError(name)
	}

	words := withInterpreter(program, search)
	if slices.Contains(c.words, pythonClient) && !l.hasPythonClient(ctx, words) {
		return nil, setupError(fmt.Sprintf("%s has no module %s: pip install %[2]s boto3", name, pythonClient))
	}

	language, _ := languageOf(filepath.Base(name))
	paths, notes := c.layerPaths()
	r := &Runtime{
		Language: language, Command: append(words, c.words[1:]...), Handler: handler, Dir: c.dir, Fence: c.code.Fence,
		Event: c.event, Adopted: c.adopted, Paths: paths, Notes: slices.Concat(c.notes, notes),
	}
	if isNode && l.input.env["NODE_PATH"]+l.input.env["NODE_OPTIONS"] == "" { // either variable can supply packages
		if err := checkNodePackages(r); err != nil {
			return nil, err
		}
	}

	return r, l.addClients(r)
}

// hasPythonClient reports whether an interpreter has the runtime client. It caches positive
// results. After a timeout, it assumes that the client exists; if not, the run reports the error.
func (l *loader) hasPythonClient(ctx context.Context, python []string) bool {
	key := strings.Join(python, " ")
	if l.pythons[key] {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if exec.CommandContext(ctx, python[0], slices.Concat(python[1:], []string{"-c", "import " + pythonClient})...).Run() != nil {
		return errors.Is(ctx.Err(), context.DeadlineExceeded)
	}
	if l.pythons == nil {
		l.pythons = map[string]bool{}
	}
	l.pythons[key] = true
	return true
}

// findProgram resolves an executable as a path relative to dir, in the project's installed
// tools, or on the PATH.
func findProgram(name, dir string) (string, error) {
	if strings.Contains(name, "/") {
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		return exec.LookPath(name)
	}
	for at, before := dir, ""; at != before; at, before = filepath.Dir(at), at {
		for _, installed := range []string{"node_modules/.bin", ".venv/bin"} {
			if path, err := exec.LookPath(filepath.Join(at, installed, name)); err == nil {
				return path, nil
			}
		}
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

// withInterpreter returns the command line that runs program. For a script that starts with
// "#!/usr/bin/env NAME", it prepends the path of NAME. The function might not find that
// interpreter itself, because its PATH differs from the user's.
func withInterpreter(program, dir string) []string {
	file, err := os.Open(program)
	if err != nil {
		return []string{program}
	}
	defer file.Close()
	begin := make([]byte, 128)
	n, _ := file.Read(begin) // an empty file fails later, at startup
	first, _, _ := bytes.Cut(begin[:n], []byte("\n"))
	if name, is := bytes.CutPrefix(first, []byte("#!/usr/bin/env ")); is {
		if interpreter, err := findProgram(string(bytes.TrimSpace(name)), dir); err == nil {
			return []string{interpreter, program}
		}
	}
	return []string{program}
}
