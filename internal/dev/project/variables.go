package project

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/describe"
)

// assignVariables makes functions of the programs that have all their variables. The error
// names what the others lack, for all of them at once.
func (l *loader) assignVariables(programs []program) (complete []program, err error) {
	var missing missingVariables
	for _, p := range programs {
		env, all := l.input.variables(p.description, &missing)
		if !all {
			continue
		}
		if p.runtime == nil { // the wrapper gets the whole spec
			maps.Copy(env, l.specVariable())
		}
		p.function = Function{Spec: p.description.Job, About: p.about, Bootstrap: cmp.Or(p.installed, p.built), Env: env, Runtime: p.runtime}
		complete = append(complete, p)
	}
	return complete, missing.err(l.DotEnv, l.input.schema.Names())
}

// variables are those of a job: what the template says of tables and settings, what the names say of
// them, and what the user gives, which wins. What the template takes from elsewhere must be
// given too.
func (in *input) variables(p *describe.Program, missing *missingVariables) (env map[string]string, complete bool) {
	j := in.schema.Jobs[p.Job.Name]
	env, complete = map[string]string{}, true
	for _, from := range []map[string]string{in.schema.Variables, j.Tables, j.Settings, in.env} {
		maps.Copy(env, from)
	}
	wanted, tables := map[string]bool{}, 0
	for _, v := range p.Variables {
		wanted[v.Name] = true
		if v.Kind == describe.Table {
			tables++
		}
	}
	all := slices.Clone(p.Variables)
	for _, name := range slices.Sorted(maps.Keys(j.Others)) {
		if j.Others[name] != "" && !wanted[name] {
			all = append(all, describe.Variable{Name: name, Kind: describe.Text})
		}
		wanted[name] = true
	}
	for _, v := range all {
		if env[v.Name] == "" && v.Kind == describe.Table {
			env[v.Name] = tableFor(v.Name, tables == 1, in.schema.Names())
		}
		if env[v.Name] == "" {
			delete(env, v.Name)
			source, inTemplate := j.Others[v.Name]
			missing.add(missingVariable{Variable: v, source: source, literal: inTemplate && source == ""}, p.Job.Name)
			complete = false
		}
	}
	if sizeOf(env) > maxEnv { // the file of a whole repository may be long
		maps.DeleteFunc(env, func(name, _ string) bool { return in.unasked[name] && !wanted[name] })
	}
	return env, complete
}

// maxEnv is what the variables of a function may have, in bytes, beside those that solotick
// sets. Lambda takes 4 KB in all.
const maxEnv = 3 << 10

func sizeOf(env map[string]string) (size int) {
	for name, value := range env {
		size += len(name) + len(value)
	}
	return size
}

// notTaken notes the variables that a function in another language has in its template and not
// here. Such a function does not say which variables it reads.
func (in *input) notTaken(functions []Function) (notes []string) {
	for _, f := range functions {
		var names []string
		for _, name := range slices.Sorted(maps.Keys(in.schema.Jobs[f.Spec.Name].Others)) {
			if f.Runtime != nil && f.Env[name] == "" {
				names = append(names, name)
			}
		}
		if names != nil {
			notes = append(notes, fmt.Sprintf("%s has no %s here: a template's value may lead to production; give one by --env NAME=VALUE", f.Name(), strings.Join(names, ", ")))
		}
	}
	return notes
}

// tableFor guesses which table a variable means: the only one for the only variable, the
// one of its name, as STOCK_TABLE and stock, or the one whose name has more or fewer words
// in front, as ACME_STOCK_TABLE and stock. "" is none, or several.
func tableFor(variable string, only bool, tables []string) string {
	if only && len(tables) == 1 {
		return tables[0]
	}
	v := tableStem(variable)
	if v == "" {
		return ""
	}
	var same, similar []string
	for _, table := range tables {
		switch t := tableStem(table); {
		case strings.ReplaceAll(v, "_", "") == strings.ReplaceAll(t, "_", ""):
			same = append(same, table)
		case strings.HasSuffix(v, "_"+t), strings.HasSuffix(t, "_"+v):
			similar = append(similar, table)
		}
	}
	if same == nil {
		same = similar
	}
	if len(same) != 1 {
		return ""
	}
	return same[0]
}

// tableStem is what a variable's name has in common with that of its table: the words, without
// those that only say that it is one.
func tableStem(name string) string {
	name = strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToLower(name))
	for _, end := range []string{"name", "arn", "table"} {
		name = strings.TrimSuffix(strings.TrimSuffix(name, end), "_")
	}
	return name
}

// missingVariables are those without a value, in the order of the jobs.
type missingVariables []missingVariable

type missingVariable struct {
	describe.Variable
	source  string // where the template takes it from; "": it does not say
	literal bool   // the template has a value of its own
	jobs    []string
}

func (all *missingVariables) add(v missingVariable, job string) {
	i := slices.IndexFunc(*all, func(o missingVariable) bool { return o.Variable == v.Variable && o.source == v.source })
	if i < 0 {
		i = len(*all)
		*all = append(*all, v)
	}
	if known := &(*all)[i]; !slices.Contains(known.jobs, job) {
		known.jobs = append(known.jobs, job)
	}
}

// missingError names variables without a value.
type missingError string

func (e missingError) Error() string { return string(e) }

// err is one for all of them, with the line that each needs in a file of variables.
func (all *missingVariables) err(file string, tables []string) error {
	if *all == nil {
		return nil
	}
	lines := []string{fmt.Sprintf("variables of the jobs are missing; add these lines to %s, with their values:", cmp.Or(file, "a file for --env-file"))}
	for _, v := range *all {
		about := "of " + strings.Join(v.jobs, " and ")
		if v.Want != "" {
			about += ", " + v.Want
		}
		switch {
		case v.source != "":
			about += "; deployed, it comes from " + v.source
		case v.literal:
			about += "; the template's value is not taken, because it may lead to production"
		}
		switch {
		case v.Kind == describe.Table && len(tables) == 0:
			about += "; --schema FILE makes one"
		case v.Kind == describe.Table:
			about += "; there is " + strings.Join(tables, ", ")
		}
		lines = append(lines, v.Name+"= # "+about)
	}
	return missingError(strings.Join(lines, "\n\t"))
}
