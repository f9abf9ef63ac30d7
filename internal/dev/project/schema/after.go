package schema

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// withJobNames makes a reference to a function or its ARN resolve to the name of its local job, so
// that After can refer to a function that has a generated name.
func (t template) withJobNames() template {
	outer := t
	t.fallback = func(reference string) string {
		id := strings.TrimSuffix(reference, ".Arn")
		if r := outer.Resources[id]; r.Type == "AWS::Lambda::Function" || r.Type == serverless+"Function" {
			return cmp.Or(literal[string](outer.properties(r.Properties)["FunctionName"]), id)
		}
		if outer.fallback != nil {
			return outer.fallback(reference)
		}
		return ""
	}
	return t
}

// hasAfter reports whether a function's settings name upstream jobs. It also reports true for
// settings that are invalid, so that the job is listed and the user sees the error.
func (t template) hasAfter(f function) bool {
	text, _ := t.withJobNames().property(describe.Spec, f.Environment.Variables[describe.Spec])
	spec, err := describe.DecodeSpec(job.Spec{}, text)
	return spec.After != "" || (err != nil && strings.Contains(strings.ToLower(text), "after"))
}

// localizeAfter replaces the deployed names in each adopted function's After with the names of the
// local jobs. A deployed name is a function's name or ARN, with an optional alias and trigger.
func (t template) localizeAfter(jobs map[string]JobSettings, functions map[string]function) {
	names := map[string]string{} // by logical ID
	for name, j := range jobs {
		if j.Adoption != nil {
			names[j.Adoption.ID] = name
		}
	}
	for id, name := range names {
		j := jobs[name]
		spec, err := describe.DecodeSpec(job.Spec{}, j.Adoption.Variables[describe.Spec])
		if err != nil || spec.After == "" {
			continue
		}
		upstream := spec.Upstream()
		for i, deployed := range upstream {
			target, trigger, _ := strings.Cut(deployed, "#")
			upID := t.target(target, functions)
			if local := names[upID]; local != "" {
				upstream[i] = local + triggerSuffix(jobs[local].Adoption.Triggers, trigger)
				j.Notes = append(j.Notes, t.logicalIDNotes(functions[id], functions[upID], upID, target)...)
			}
		}
		if !slices.Equal(upstream, spec.Upstream()) {
			spec.After = strings.Join(upstream, ", ")
			j.Adoption.Variables[describe.Spec] = describe.WriteSpec(spec)
		}
		jobs[name] = j
	}
}

// Reference returns the name for one of a function's jobs that After accepts both locally and on AWS.
// The name argument is the function's local name, which is its logical ID unless it has a literal name.
func (a *Adoption) Reference(name string, t Trigger) string {
	if name == a.ID {
		name = "${" + name + "}"
	}
	if len(a.Triggers) > 1 {
		name += "#" + t.Source().Name()
	}
	return name
}

// triggerSuffix returns the part of a local job's name that selects one of several triggers. The
// deployed argument ends with "rule/NAME" or "schedule/GROUP/NAME", or is empty.
func triggerSuffix(triggers []Trigger, deployed string) string {
	for _, t := range triggers {
		if len(triggers) > 1 && strings.HasSuffix(deployed, "/"+t.Resource) {
			return "/" + t.Name
		}
	}
	return ""
}

// logicalIDNotes warns if the After of f has an upstream function's logical ID as plain text.
func (t template) logicalIDNotes(f, upstream function, id, name string) []string {
	t.fallback = nil
	_, err := t.text(f.Environment.Variables[describe.Spec])
	unresolved, _ := errors.AsType[*UnresolvedError](err)
	refers := unresolved != nil && (slices.Contains(unresolved.References, id) || slices.Contains(unresolved.References, id+".Arn"))
	if own, _ := t.text(upstream.FunctionName); name != id || own == id || refers {
		return nil
	}
	return []string{fmt.Sprintf("warning: on AWS, after needs the function's name, but %s is a logical ID: write ${%[1]s} in a !Sub expression", id)}
}
