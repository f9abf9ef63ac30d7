package describe

import "strings"

const (
	// WrapperVariable names the variable with which Lambda starts a runtime through a wrapper.
	WrapperVariable = "AWS_LAMBDA_EXEC_WRAPPER"
	// WrapperPath is the path of solotick's wrapper in a function's file system.
	WrapperPath = "/opt/solotick"
	// WebAdapterPath is the path of Lambda Web Adapter's wrapper. That wrapper ignores its arguments, so it
	// cannot start solotick's wrapper.
	WebAdapterPath = "/opt/bootstrap"
)

// languages maps the prefix of a Lambda runtime's name to its language.
var languages = map[string]string{"python": "Python", "nodejs": "Node.js", "java": "Java", "ruby": "Ruby", "dotnet": ".NET"}

// Language returns the display name of the language of a Lambda runtime, such as python3.12. It
// returns "" for Go, for an OS-only runtime and for an unknown runtime.
func Language(runtime string) string {
	for prefix, name := range languages {
		if strings.HasPrefix(runtime, prefix) {
			return name
		}
	}
	return ""
}
