package wiring

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/base/lockenv"
	"github.com/solotick/solotick/internal/function/redact"
)

// Variable is one environment variable that a function reads at cold start.
type Variable struct {
	Name string
	// Want describes a valid value and Fix gives the remedy. Both appear in error messages.
	Want, Fix string
	// Optional allows the variable to be unset or empty.
	Optional bool
	// Secret keeps the value out of errors.
	Secret bool
	// Set validates and stores a nonempty value. Its error should not repeat Want or Fix.
	Set func(value string) error
}

// show formats a value for an error message. It redacts secrets and URL credentials.
func (v Variable) show(value string) string {
	if v.Secret {
		return fmt.Sprintf("(%d bytes, redacted)", len(value))
	}
	return fmt.Sprintf("%q", withoutUser(value))
}

// invalid returns the error for a value that Set has rejected.
func (v Variable) invalid(value string, cause error) error {
	problem := fmt.Errorf("%w; must be %s; %s", cause, v.Want, v.Fix)
	if v.Secret { // show gives only the size, which logs may have
		return fmt.Errorf("invalid %s %s: %w", v.Name, v.show(value), problem)
	}
	return &redact.ValueError{Subject: "invalid " + v.Name, Value: " " + v.show(value), Problem: problem}
}

// Table is a Variable for the name or ARN of a table.
func Table(name, what string, into *string) Variable {
	return Variable{
		Name: name,
		Want: "the name or ARN of the table " + what,
		Fix:  "set it in the function's environment",
		Set:  setIf(isTable, into),
	}
}

// URL is a Variable for an HTTP or HTTPS URL. It rejects credentials, which would leak into
// error messages.
func URL(name, what string, into *string) Variable {
	return Variable{
		Name: name,
		Want: "the URL " + what + ", with http or https and without credentials or a fragment",
		Fix:  "set it in the function's environment",
		Set: func(value string) error {
			u, err := parseURL(value)
			switch {
			case err != nil:
				return err
			case u.User != nil:
				return errors.New("contains credentials")
			case strings.Contains(value, "#"):
				return errors.New("contains a fragment")
			}
			*into = value
			return nil
		},
	}
}

// Text is a Variable for any nonempty string.
func Text(name, what string, into *string) Variable {
	return Variable{Name: name, Want: what, Fix: "set it in the function's environment", Set: setIf(anyText, into)}
}

// settings holds the parsed environment.
type settings struct { //nolint:recvcheck // client and load fill in a copy
	eventBus               string
	dynamoDB, eventBridge  string // custom endpoints, if any
	region                 string
	keyID, secret, session string
	logStream              string
	logLevel               string

	tolerant bool // the SDK's variables may be meant for an application that uses another SDK
}

const (
	fixEnvironment   = "set it in the function's environment"
	fixOutsideLambda = "set it yourself if the binary runs outside Lambda"
	fixLogging       = "correct the function's logging configuration, or unset the variable outside Lambda"
)

// variables lists the environment variables that this package reads.
func (s *settings) variables() []Variable {
	return slices.Concat(s.locks(), s.connection(), []Variable{
		// Package lambdacontext silently ignores invalid values of these two variables, so
		// validate them here.
		{Name: "AWS_LAMBDA_LOG_FORMAT", Want: "JSON or Text", Fix: fixLogging, Optional: true, Set: setIf(isLogFormat, new(string))},
		{Name: "AWS_LAMBDA_LOG_LEVEL", Want: "TRACE, DEBUG, INFO, WARN, ERROR or FATAL, in uppercase", Fix: fixLogging, Optional: true, Set: setIf(isLogLevel, &s.logLevel)},
	})
}

// locks returns the variables for the lock table and event bus. [lockenv.Read] reads the table's
// variables. They are only validated here, so that one error lists and redacts all invalid values.
func (s *settings) locks() []Variable {
	attribute := func(name, want string) Variable {
		return Variable{Name: name, Want: want, Fix: fixEnvironment, Optional: true, Set: setIf(lockenv.IsAttribute, new(string))}
	}

	const wantKey = "the name of a key attribute, up to 255 bytes without spaces"
	return []Variable{
		Table(lockenv.Table, "that holds the locks", new(string)),
		attribute(lockenv.PartitionKey, wantKey),
		attribute(lockenv.SortKey, wantKey+`, or "none"`),
		attribute(lockenv.TTLAttribute, "the name of the table's time-to-live attribute"),
		{Name: "SOLOTICK_EVENT_BUS", Want: "the name or ARN of an event bus", Fix: fixEnvironment + ", or remove it to disable events", Optional: true, Set: setIf(isBus, &s.eventBus)},
	}
}

// connection returns the variables that an AWS client needs.
func (s *settings) connection() []Variable {
	endpointVariable := func(name string, services ...*string) Variable {
		return Variable{
			Name: name, Want: "a URL such as http://127.0.0.1:8000, without credentials, query or fragment", Fix: "correct it, or remove it to use AWS's endpoint",
			Optional: true, Set: endpoint(services...),
		}
	}
	return []Variable{
		endpointVariable("DYNAMODB_ENDPOINT", &s.dynamoDB),
		endpointVariable("AWS_ENDPOINT_URL_DYNAMODB", &s.dynamoDB),
		endpointVariable("AWS_ENDPOINT_URL_EVENTBRIDGE", &s.eventBridge),
		endpointVariable("AWS_ENDPOINT_URL", &s.dynamoDB, &s.eventBridge),
		{Name: "AWS_REGION", Want: "an AWS Region such as eu-central-1", Fix: fixOutsideLambda, Set: setIf(isRegion, &s.region)},
		{Name: "AWS_ACCESS_KEY_ID", Want: "an access key id", Fix: fixOutsideLambda, Set: setIf(anyText, &s.keyID)},
		{Name: "AWS_SECRET_ACCESS_KEY", Want: "a secret access key", Fix: fixOutsideLambda, Secret: true, Set: setIf(anyText, &s.secret)},
		{Name: "AWS_SESSION_TOKEN", Optional: true, Secret: true, Set: setIf(anyText, &s.session)},
		{Name: "AWS_LAMBDA_LOG_STREAM_NAME", Optional: true, Set: setIf(anyText, &s.logStream)},
	}
}

// endpoint returns a [Variable.Set] function that validates a URL and stores it in each of the
// given strings that is still empty. Variables that are read earlier therefore take
// precedence.
func endpoint(services ...*string) func(value string) error {
	return func(value string) error {
		u, err := parseURL(value)
		switch {
		case err != nil:
			return err
		case u.User != nil:
			return errors.New("contains credentials")
		case strings.ContainsAny(value, "?#"):
			return errors.New("contains a query or fragment")
		}
		for _, service := range services {
			if *service == "" {
				*service = strings.TrimSuffix(value, "/")
			}
		}
		return nil
	}
}

func parseURL(value string) (*url.URL, error) {
	u, err := url.Parse(value)
	if err != nil || u.Hostname() == "" || !slices.Contains([]string{"http", "https"}, u.Scheme) {
		return nil, errors.New("not a URL with http or https and a host")
	}
	return u, nil
}

// setIf returns a setter that accepts a value only if the given function returns true for it.
func setIf(valid func(string) bool, into *string) func(string) error {
	return func(value string) error {
		if !valid(value) {
			return errors.New("invalid format")
		}
		*into = value
		return nil
	}
}

// read sets every variable. It returns one error that lists all missing and invalid values.
func read(lookup func(string) (string, bool), variables []Variable) error {
	var problems []error
	for _, v := range variables {
		value, _ := lookup(v.Name)
		switch {
		case value == "" && v.Optional:
		case value == "":
			problems = append(problems, fmt.Errorf("%s is not set: must be %s; %s", v.Name, v.Want, v.Fix))
		default:
			if err := v.Set(value); err != nil {
				problems = append(problems, v.invalid(value, err))
			}
		}
	}
	switch len(problems) {
	case 0:
		return nil
	case 1:
		return fmt.Errorf("invalid environment: %w", problems[0])
	default:
		var indented []error
		for _, problem := range problems {
			indented = append(indented, fmt.Errorf("\t%w", problem))
		}
		return fmt.Errorf("%d variables in the environment are invalid:\n%w", len(problems), errors.Join(indented...))
	}
}

// Tables and event buses are given by name or by ARN. The patterns do not limit the name's length,
// because a repetition such as {3,255} is slow to compile, and would delay every cold start.
var (
	tablePattern = regexp.MustCompile(`^(?:arn:[a-z-]+:dynamodb:[a-z\d-]+:\d+:table/)?([\w.-]+)$`)
	busPattern   = regexp.MustCompile(`^(?:arn:[a-z-]+:events:[a-z\d-]+:\d+:event-bus/)?([\w./-]+)$`)
)

func isTable(value string) bool {
	match := tablePattern.FindStringSubmatch(value)
	return match != nil && len(match[1]) >= 3 && len(match[1]) <= 255
}

func isBus(value string) bool {
	match := busPattern.FindStringSubmatch(value)
	return match != nil && len(match[1]) <= 256
}

var isRegion = regexp.MustCompile(`^[a-z]+(-[a-z\d]+)+$`).MatchString

func isLogFormat(value string) bool { return slices.Contains([]string{"JSON", "Text", "TEXT"}, value) }

// isLogLevel accepts all of Lambda's levels. That includes TRACE and FATAL, which
// lambdacontext treats as INFO.
func isLogLevel(value string) bool {
	return slices.Contains([]string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"}, value)
}

func anyText(string) bool { return true }

// withoutUser redacts the credentials in a URL, even a malformed one.
func withoutUser(value string) string {
	start, end := strings.Index(value, "//"), strings.LastIndex(value, "@")
	if start < 0 || end < start+2 {
		return value
	}
	return value[:start] + "//***" + value[end:]
}
