package schema

import (
	"cmp"
	"maps"
	"slices"
)

// Function holds the settings that any function of a template has, even if it is not a job.
type Function struct {
	JobSettings
	ID string // logical ID
	// Names has the logical ID without the CDK's hash, and the FunctionName if that is a literal.
	Names []string
	Code  *Wrapped // unlike JobSettings.Wrapped, set for every function
}

// LockTable is a placeholder in the Tables of a [Function]. It replaces the name of the jobs' lock
// table, because the playground creates and names that table.
const LockTable = "${SOLOTICK_LOCK_TABLE}"

// functions returns the settings of the functions, sorted by logical ID. The lockTables argument has
// the logical IDs of the jobs' lock tables.
func (t template) functions(all map[string]function, lockTables map[string]bool, tableName func(any) string) []Function {
	t.budget = &budget{} // most commands ignore the result, so it must not make the template exceed a limit

	tableOrLocks := func(value any) string {
		if lockTables[resourceID(value)] {
			return LockTable
		}
		return tableName(value)
	}

	var functions []Function
	for _, id := range slices.Sorted(maps.Keys(all)) {
		f := all[id]
		settings, _ := t.job(id, f) // t.jobs has reported any error
		settings.Timeout = cmp.Or(settings.Timeout, unsetTimeout)
		t.classifyVariables(&settings, f, tableOrLocks)

		names := []string{hash.ReplaceAllString(id, "")}
		if name := literal[string](f.FunctionName); name != "" {
			names = append(names, name)
		}

		functions = append(functions, Function{JobSettings: settings, ID: id, Names: names, Code: t.code(id, f)})
	}
	return functions
}
