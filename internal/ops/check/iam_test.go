package check

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This fake IAM evaluates only the policy elements and operators that the project uses. It
// returns an error for anything else.

// iamRequest is a request to authorize.
type iamRequest struct {
	Action, Resource string
	// Context holds condition keys, such as dynamodb:LeadingKeys. A key without values is
	// absent.
	Context map[string][]string
}

// iamPolicy holds all statements of a role.
type iamPolicy []iamStatement

// iamStatement is a policy statement.
type iamStatement struct {
	Effect    string
	Action    texts
	Resource  texts
	Condition map[string]map[string]texts // operator, key, values
}

type texts []string

// UnmarshalJSON accepts a string or a list of strings.
func (t *texts) UnmarshalJSON(raw []byte) error {
	if len(raw) > 0 && raw[0] == '"' {
		*t = make(texts, 1)
		return json.Unmarshal(raw, &(*t)[0])
	}
	return json.Unmarshal(raw, (*[]string)(t))
}

// allows reports whether a statement allows the request and none forbids it.
func (d iamPolicy) allows(r iamRequest) (bool, error) {
	allowed := false
	for _, s := range d {
		applies, err := s.applies(r)
		switch {
		case err != nil:
			return false, err
		case s.Effect == "Deny" && applies:
			return false, nil
		case s.Effect == "Allow":
			allowed = allowed || applies
		case s.Effect != "Deny":
			return false, fmt.Errorf("the effect %q is neither Allow nor Deny", s.Effect)
		}
	}
	return allowed, nil
}

func (s iamStatement) applies(r iamRequest) (bool, error) {
	applies := slices.ContainsFunc(s.Action, func(a string) bool { return like(strings.ToLower(a), strings.ToLower(r.Action)) }) &&
		slices.ContainsFunc(s.Resource, func(a string) bool { return like(a, r.Resource) })
	for operator, keys := range s.Condition {
		for key, want := range keys {
			met, err := holds(operator, r.Context[key], want)
			if err != nil {
				return false, err
			}
			applies = applies && met
		}
	}
	return applies, nil
}

// holds reports whether a request's values for one condition key satisfy an IAM condition operator.
func holds(operator string, got, want []string) (bool, error) {
	var match func(pattern, value string) bool
	switch operator {
	case "Null":
		return (len(got) == 0) == (want[0] == "true"), nil
	case "ForAllValues:StringEquals":
		match = func(pattern, value string) bool { return pattern == value }
	case "ForAllValues:StringLike":
		match = like
	default:
		return false, fmt.Errorf("unsupported operator %s", operator)
	}
	// ForAllValues is true for an absent key, so statements pair it with a Null condition.
	return !slices.ContainsFunc(got, func(value string) bool {
		return !slices.ContainsFunc(want, func(pattern string) bool { return match(pattern, value) })
	}), nil
}

// like reports whether value matches pattern, which can contain the IAM wildcards * and ?.
func like(pattern, value string) bool {
	pattern = strings.NewReplacer(`\*`, `.*`, `\?`, `.`).Replace(regexp.QuoteMeta(pattern))
	return regexp.MustCompile(`(?s)^` + pattern + `$`).MatchString(value)
}

const lockPolicy = `[{
	"Effect": "Allow", "Action": ["dynamodb:UpdateItem", "dynamodb:Get*"], "Resource": "table",
	"Condition": {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["LOCK#a", "LOCK#b"]}, "Null": {"dynamodb:LeadingKeys": "false"}}
}]`

func TestFakeIAMEvaluatesStatements(t *testing.T) {
	keys := func(keys ...string) map[string][]string { return map[string][]string{"dynamodb:LeadingKeys": keys} }
	for name, test := range map[string]struct {
		policy string
		r      iamRequest
		want   bool
	}{
		"its item":                 {lockPolicy, iamRequest{"dynamodb:UpdateItem", "table", keys("LOCK#a")}, true},
		"both items":               {lockPolicy, iamRequest{"dynamodb:UpdateItem", "table", keys("LOCK#a", "LOCK#b")}, true},
		"an action by wildcard":    {lockPolicy, iamRequest{"dynamodb:getitem", "table", keys("LOCK#b")}, true},
		"an unlisted key":          {lockPolicy, iamRequest{"dynamodb:UpdateItem", "table", keys("LOCK#a", "LOCK#c")}, false},
		"no key":                   {lockPolicy, iamRequest{"dynamodb:UpdateItem", "table", nil}, false},
		"another action":           {lockPolicy, iamRequest{"dynamodb:DeleteItem", "table", keys("LOCK#a")}, false},
		"another table":            {lockPolicy, iamRequest{"dynamodb:UpdateItem", "table2", keys("LOCK#a")}, false},
		"without the Null, no key": {strings.Replace(lockPolicy, `, "Null": {"dynamodb:LeadingKeys": "false"}`, "", 1), iamRequest{"dynamodb:UpdateItem", "table", nil}, true},
		"by pattern":               {strings.Replace(strings.Replace(lockPolicy, "StringEquals", "StringLike", 1), "LOCK#a", "RUN#*", 1), iamRequest{"dynamodb:UpdateItem", "table", keys("RUN#x")}, true},
		"literal asterisk":         {strings.Replace(lockPolicy, "LOCK#a", "RUN#*", 1), iamRequest{"dynamodb:UpdateItem", "table", keys("RUN#x")}, false},
		"nothing is allowed":       {`[]`, iamRequest{Action: "a", Resource: "r"}, false},
		"a Deny wins":              {`[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":"s3:?et","Resource":"*"}]`, iamRequest{Action: "s3:Get", Resource: "r"}, false},
		"a Deny of something else": {`[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":"s3:?et","Resource":"*"}]`, iamRequest{Action: "s3:Put2", Resource: "r"}, true},
	} {
		var d iamPolicy
		if err := json.Unmarshal([]byte(test.policy), &d); err != nil {
			t.Fatal(err)
		}
		if got, err := d.allows(test.r); got != test.want || err != nil {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func TestFakeIAMRejectsUnsupportedElements(t *testing.T) {
	for _, policy := range []string{
		`[{"Effect":"Allow","Action":"a","Resource":"r","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}]`,
		`[{"Effect":"Allow","Action":"a","Resource":"r","Condition":{"ForAllValues:ArnLike":{"aws:SourceArn":"x"}}}]`,
		`[{"Effect":"Perhaps","Action":"a","Resource":"r"}]`,
	} {
		var d iamPolicy
		if err := json.Unmarshal([]byte(policy), &d); err != nil {
			t.Fatal(err)
		}
		if _, err := d.allows(iamRequest{Action: "a", Resource: "r"}); err == nil {
			t.Errorf("%s: expected an error", policy)
		}
	}
}
