package project

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// shownWithheld limits the names in the note, because a service's file can have dozens of variables.
const shownWithheld = 5

// withheldNotes returns a note about the variables of Options.DotEnv that jobs do not get, unless the user has
// seen that note. It is the only sign of a switch that was added to the file later, so such names come first.
func (l *loader) withheldNotes() []string {
	withheld := l.notableWithheld()
	names := slices.Sorted(maps.Keys(withheld))
	known := l.withheld
	l.withheld = slices.Clone(names)
	if len(names) == 0 || slices.Equal(names, known) {
		return nil
	}

	rank := func(name string) int {
		if slices.Contains(known, name) {
			return otherVariable + 1
		}
		return switchRank(name, withheld[name])
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })

	list := strings.Join(names[:min(len(names), shownWithheld)], ", ")
	if more := len(names) - shownWithheld; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}

	job := "a job" // not "no job", because the project can have jobs that are not loaded
	if len(l.current) == 1 {
		job = slices.Collect(maps.Values(l.current))[0].description.Job.Name
	}
	return []string{fmt.Sprintf("Withholding %s of %s that %s does not declare: %s. If only local runs need one, list it in %s.",
		count(len(names), "variable"), l.DotEnv, job, list, localVariables)}
}

// notableWithheld returns the variables that some job does not get. It omits those that another job declares, unless
// they are named like a switch, which the jobs may read through one config package.
func (l *loader) notableWithheld() map[string]string {
	withheld := map[string]string{}
	for _, p := range l.current {
		maps.Copy(withheld, p.function.Withheld)
	}
	for _, p := range l.current {
		maps.DeleteFunc(withheld, func(name, _ string) bool { return l.input.isDeclared(p, name) && !switchName.MatchString(name) })
	}
	return withheld
}

// These ranks say how likely a variable is to keep a job from a real service.
const (
	namedSwitch = iota
	mockAddress
	booleanValue
	otherVariable
)

var (
	switchName = regexp.MustCompile(`(?i)(^|_)(dry|mock|fake|stub|sandbox|simulat|test|disable|skip)`)
	boolean    = regexp.MustCompile(`(?i)^(true|false|yes|no|on|off|0|1)$`)
)

func switchRank(name, value string) int {
	switch {
	case switchName.MatchString(name):
		return namedSwitch
	case loopback.MatchString(value):
		return mockAddress
	case boolean.MatchString(value):
		return booleanValue
	}
	return otherVariable
}
