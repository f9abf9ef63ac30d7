package project

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	buildCommand  = regexp.MustCompile(`(\bgo|\$[({]GO\w*[)}])\s+build\b|\$[({]GO_?BUILD[)}]`)
	toolCommand   = regexp.MustCompile(`(\bgo|\bnpm|\$[({]GO\w*[)}])\s+(run|generate)\b`)
	cdCommand     = regexp.MustCompile(`^[\s@({+-]*(?:cd|pushd)\s+["']?([^\s"')]+)`)
	directoryFlag = regexp.MustCompile(`\s-C[ =]\s*([\w.][^\s)]*)`)
	shellVariable = regexp.MustCompile(`[\s/]\$\$\w`)
	// computedValue matches a value that a command prints, as in version=$(shell git describe).
	computedValue = regexp.MustCompile(`=\$(\$\(|\(shell )([^()]|\([^()]*\))*\)` + "|=`[^`]*`")
)

// recipeCommand is one shell command in a make target's recipe.
type recipeCommand struct {
	dir  string // relative to the Makefile
	text string
}

// recipePaths returns the paths in a make target's recipe that may name a package or its files. If the recipe
// has a `go build` without shell variables, only builds count. Otherwise a script or a loop may name the package.
func recipePaths(makefile, target string) (paths []string) {
	var commands []recipeCommand
	for _, script := range recipeScripts(makefile, target) {
		commands = append(commands, splitCommands(script)...)
	}

	hasBuild := slices.ContainsFunc(commands, func(c recipeCommand) bool { return c.builds() && !shellVariable.MatchString(c.text) })
	for _, c := range commands {
		mayHideBuild := !hasBuild && !toolCommand.MatchString(c.text)
		if c.builds() || mayHideBuild {
			paths = append(paths, c.paths()...)
		}
	}
	return paths
}

// recipeScripts returns the parts of a target's recipe that make runs in separate shells, without comments.
func recipeScripts(makefile, target string) (scripts []string) {
	makefile = strings.NewReplacer("\\\n", " ", "\\\r\n", " ").Replace(makefile)

	inRecipe := false
	for line := range strings.Lines(makefile) {
		if !strings.HasPrefix(line, "\t") {
			targets, _, _ := strings.Cut(line, ":")
			inRecipe = slices.Contains(strings.Fields(targets), target)
			continue
		}
		if inRecipe {
			script, _, _ := strings.Cut(line, "#")
			scripts = append(scripts, script)
		}
	}

	if strings.Contains("\n"+makefile, "\n.ONESHELL") {
		return []string{strings.Join(scripts, ";")}
	}
	return scripts
}

// splitCommands returns the commands of a script. It follows cd, pushd and -C.
func splitCommands(script string) (commands []recipeCommand) {
	script = computedValue.ReplaceAllLiteralString(script, "=")

	dir, previous := ".", "."
	for text := range strings.SplitSeq(strings.ReplaceAll(script, "&&", ";"), ";") {
		cd := cdCommand.FindStringSubmatch(text)
		flag := directoryFlag.FindStringSubmatch(text)
		switch {
		case cd != nil && cd[1] == "-", strings.HasPrefix(strings.TrimSpace(text), "popd"):
			dir, previous = previous, dir
		case cd != nil && strings.ContainsAny(cd[1][:1], "$/"): // usually $(CURDIR)
			previous = dir
			dir = "."
		case cd != nil:
			previous = dir
			dir = filepath.Join(dir, cd[1])
		case flag != nil:
			commands = append(commands, recipeCommand{filepath.Join(dir, flag[1]), strings.Replace(text, flag[0], "", 1)})
		default:
			commands = append(commands, recipeCommand{dir, text})
		}

		if strings.Count(text, ")") > strings.Count(text, "(") { // a subshell ends
			dir = "."
		}
	}
	return commands
}

func (c recipeCommand) builds() bool { return buildCommand.MatchString(c.text) }

// paths returns the paths among the command's words, and then its directory if that may be the package.
func (c recipeCommand) paths() (paths []string) {
	words := relativeWords(c.text)
	for _, word := range words {
		if strings.Contains(word, "/") {
			paths = append(paths, filepath.Join(c.dir, word))
		}
	}

	if strings.Contains(c.dir, "/") || (c.dir != "." && slices.Contains(words, "build")) {
		paths = append(paths, c.dir)
	}
	return paths
}

// relativeWords returns the words of a command, except for flags, variables and absolute paths.
func relativeWords(command string) (words []string) {
	for word := range strings.FieldsSeq(command) {
		word = strings.Trim(word, `"'@()`)
		if word != "" && !strings.ContainsAny(word[:1], "-$/") {
			words = append(words, word)
		}
	}
	return words
}
