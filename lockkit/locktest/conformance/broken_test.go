package conformance

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// call is an intercepted request. Its send function forwards a body to the database.
type call struct {
	operation string
	body      map[string]any
	send      func(body map[string]any) response
}

type response struct {
	status int
	body   map[string]any
	err    error // transport error
}

func (a response) code() string {
	kind, _ := a.body["__type"].(string)
	return kind[strings.LastIndex(kind, "#")+1:]
}

func errorResponse(code string) response {
	return response{status: http.StatusBadRequest, body: map[string]any{"__type": "any#" + code, "message": "broken"}}
}

// brokenEndpoints returns interceptors that each add one realistic emulator defect to the
// in-memory DynamoDB.
func brokenEndpoints() map[string]func(call) response {
	var mu sync.Mutex
	reads := map[string]response{}
	return map[string]func(call) response{
		"ignores conditions": func(c call) response {
			replaceAll(c.body, "ConditionExpression", func(v any) any { return "(" + v.(string) + ") OR attribute_not_exists(zzz)" })
			return c.send(c.body)
		},
		"evaluates conditions from left to right": func(c call) response {
			replaceAll(c.body, "ConditionExpression", func(v any) any {
				condition := v.(string)
				if or, and := strings.Index(condition, " OR "), strings.Index(condition, " AND "); or > 0 && and > or && !strings.Contains(condition, "(") {
					return "(" + condition[:and] + ")" + condition[and:]
				}
				return strings.Replace(condition, "attribute_not_exists(#v) OR #v = :one AND", "(attribute_not_exists(#v) OR #v = :one) AND", 1)
			})
			return c.send(c.body)
		},
		"rejects nested paths": func(c call) response {
			if condition, _ := c.body["ConditionExpression"].(string); strings.Contains(condition, ".") {
				return errorResponse(conditionFailed)
			}
			return c.send(c.body)
		},
		"takes one operand of IN": func(c call) response {
			if condition, _ := c.body["ConditionExpression"].(string); strings.Contains(condition, " IN (") {
				return errorResponse(invalid)
			}
			return c.send(c.body)
		},
		"keeps numbers in a float": func(c call) response {
			replaceAll(c.body, "N", func(v any) any {
				f, _ := strconv.ParseFloat(v.(string), 64)
				return strconv.FormatFloat(f, 'f', -1, 64)
			})
			return c.send(c.body)
		},
		"returns no images": func(c call) response {
			delete(c.body, "ReturnValues")
			return c.send(c.body)
		},
		"returns the key as the image of a new item": func(c call) response {
			a := c.send(c.body)
			if c.body["ReturnValues"] == "ALL_OLD" && a.err == nil && a.status == http.StatusOK && a.body["Attributes"] == nil {
				a.body["Attributes"] = c.body["Key"]
			}
			return a
		},
		"omits items from errors": func(c call) response {
			replaceAll(c.body, "ReturnValuesOnConditionCheckFailure", func(any) any { return "NONE" })
			return c.send(c.body)
		},
		"always returns items in errors": func(c call) response {
			if c.operation == "UpdateItem" {
				c.body["ReturnValuesOnConditionCheckFailure"] = "ALL_OLD"
			}
			return c.send(c.body)
		},
		"accepts invalid requests": func(c call) response {
			if a := c.send(c.body); a.code() != invalid {
				return a
			}
			return response{status: http.StatusOK, body: map[string]any{}}
		},
		"removes nothing": func(c call) response {
			if c.operation == "DeleteItem" {
				return response{status: http.StatusOK, body: map[string]any{}}
			}
			if update, _ := c.body["UpdateExpression"].(string); strings.Contains(update, " REMOVE ") {
				return response{status: http.StatusOK, body: map[string]any{}}
			}
			return c.send(c.body)
		},
		"applies actions one by one": func(c call) response {
			actions, _ := c.body["TransactItems"].([]any)
			for _, action := range actions {
				if a := c.send(map[string]any{"TransactItems": []any{action}}); a.err != nil || a.status != http.StatusOK {
					return a
				}
			}
			if actions != nil {
				return response{status: http.StatusOK, body: map[string]any{}}
			}
			return c.send(c.body)
		},
		"drops transactions": func(c call) response {
			if c.operation == "TransactWriteItems" {
				return response{status: http.StatusOK, body: map[string]any{}}
			}
			return c.send(c.body)
		},
		"reorders cancellation reasons": func(c call) response {
			a := c.send(c.body)
			if reasons, ok := a.body["CancellationReasons"].([]any); ok {
				slices.Reverse(reasons)
			}
			return a
		},
		"ignores request tokens": func(c call) response {
			if c.operation == "TransactWriteItems" {
				c.body["ClientRequestToken"] = rand.Text()
			}
			return c.send(c.body)
		},
		"returns stale reads": func(c call) response {
			a := c.send(c.body)
			if c.operation != "GetItem" || a.err != nil {
				return a
			}
			mu.Lock()
			defer mu.Unlock()
			key, _ := json.Marshal(c.body)
			last, ok := reads[string(key)]
			if reads[string(key)] = a; ok {
				return last
			}
			return a
		},
		"invents items": func(c call) response {
			a := c.send(c.body)
			if c.operation == "GetItem" && a.err == nil && a.body["Item"] == nil {
				a.body["Item"] = map[string]any{"pk": map[string]any{"S": "x"}}
			}
			return a
		},
		"ignores missing tables": func(c call) response {
			replaceAll(c.body, "TableName", func(v any) any { return strings.TrimSuffix(v.(string), "-not") })
			return c.send(c.body)
		},
		"breaks pagination": func(c call) response {
			a := c.send(c.body)
			delete(a.body, "LastEvaluatedKey")
			return a
		},
	}
}

// replaceAll recursively replaces the value of every field with the given name.
func replaceAll(v any, name string, by func(any) any) {
	switch v := v.(type) {
	case map[string]any:
		for k, inner := range v {
			if k == name {
				v[k] = by(inner)
			} else {
				replaceAll(inner, name, by)
			}
		}
	case []any:
		for _, inner := range v {
			replaceAll(inner, name, by)
		}
	}
}
