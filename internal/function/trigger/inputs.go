package trigger

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/solotick/solotick/internal/contract/describe"
)

// This file matches events against SOLOTICK_INPUTS and suggests values for it. An entry is
// either an input or the string "input/HASH", which also ends the name of the input's lock.

// maxEnvironment is Lambda's limit for all of a function's variables, in bytes.
const maxEnvironment = 4096

// keyword is the prefix of the placeholders that EventBridge Scheduler replaces in each
// delivery, such as <aws.scheduler.scheduled-time>.
const keyword = "<aws.scheduler."

// matches reports whether a delivered value equals an input from SOLOTICK_INPUTS. A
// placeholder in the input, such as <aws.scheduler.execution-id>, matches any text.
func matches(input, value any) bool {
	switch input := input.(type) {
	case map[string]any:
		object, ok := value.(map[string]any)
		return ok && maps.EqualFunc(input, object, matches)
	case []any:
		list, ok := value.([]any)
		return ok && slices.EqualFunc(input, list, matches)
	case json.Number:
		number, _ := value.(json.Number)
		declared, _ := new(big.Rat).SetString(string(input)) // nil if the exponent is huge
		if delivered, ok := new(big.Rat).SetString(string(number)); ok && declared != nil {
			return declared.Cmp(delivered) == 0
		}
	case string:
		if text, ok := value.(string); ok && strings.Contains(input, keyword) {
			literals := regexp.MustCompile(regexp.QuoteMeta(keyword)+`[a-z-]+>`).Split(input, -1)
			for i, literal := range literals {
				literals[i] = regexp.QuoteMeta(literal)
			}
			matched, err := regexp.MatchString("^"+strings.Join(literals, ".+")+"$", text)
			return err == nil && matched
		}
	}
	return input == value
}

// Lists reports whether a payload is one of the constant inputs in [InputsVariable]. If the
// variable cannot be parsed, Lists reports whether it appears to contain the payload.
func (c Config) Lists(payload []byte) bool {
	if len(payload) > maxScheduled {
		return false
	}
	value, ok := decode(payload)
	_, hashed := c.declaresHash(value)
	_, mentioned := c.mentions(value)
	return ok && (hashed || mentioned || slices.ContainsFunc(c.inputs, func(input any) bool { return matches(input, value) }))
}

// declaresHash returns the trigger name of a delivered value, and whether SOLOTICK_INPUTS
// lists that name.
func (c Config) declaresHash(value any) (name string, declared bool) {
	if !slices.ContainsFunc(c.inputs, isHash) {
		return "", false
	}
	name = inputName(encode(value))
	return name, slices.Contains(c.inputs, any(name))
}

func isHash(entry any) bool {
	text, _ := entry.(string)
	return strings.HasPrefix(text, inputPrefix)
}

// SuggestInputs returns a value for [InputsVariable] that brings more of the given sources
// under a lock. The value lists the inputs that are already declared, plus the constant input
// of each source that now bypasses the lock. SuggestInputs returns "" if there is no input to
// add.
func (c Config) SuggestInputs(sources ...Source) string {
	c.garbled = "" // the suggestion replaces it
	declared := len(c.inputs)
	for _, s := range sources {
		input, ok := decode([]byte(s.Input))
		if before, _ := c.Predict(s); !ok || before.Guarantee != Unlocked {
			continue
		}
		extended := c
		extended.inputs = append(slices.Clip(c.inputs), input)
		if after, _ := extended.Predict(s); after.Guarantee != Unlocked {
			c = extended
		}
	}
	if len(c.inputs) == declared {
		return ""
	}
	return formatInputs(c.inputs)
}

func formatInputs(inputs []any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // Keep <aws.scheduler.*> readable.
	_ = encoder.Encode(inputs)   // the inputs were decoded from JSON
	return strings.TrimSpace(text.String())
}

// EnvironmentSize returns the number of bytes that a function's variables count toward Lambda's
// limit after the function is adopted, except for the value of [InputsVariable]. Lambda
// measures the variables as a JSON object.
func EnvironmentSize(variables map[string]string) int {
	adopted := map[string]string{describe.WrapperVariable: describe.WrapperPath}
	maps.Copy(adopted, variables)
	adopted[InputsVariable] = ""
	return len(encode(adopted))
}

// FitInputs returns a value for [InputsVariable] that fits Lambda's limit for a function whose
// [EnvironmentSize] is used. If the given value fits, it is returned unchanged. Otherwise its
// inputs are replaced with hashes, which select the same locks. Wrappers that predate hashes
// ignore them and run those inputs without the lock.
//
// If the value is still too long, FitInputs returns an error with the limit and the remedy.
func FitInputs(value string, used int) (string, error) {
	size := func() int { return used + len(encode(value)) - len(`""`) }
	if value == "" || size() <= maxEnvironment {
		return value, nil
	}
	decoded, _ := decode([]byte(value))
	if inputs, ok := decoded.([]any); ok {
		for i, input := range inputs {
			if name := inputName(encode(input)); !isHash(input) && !varies(input) && len(encode(name)) < len(encode(input)) {
				inputs[i] = name
			}
		}
		value = formatInputs(inputs)
	}
	if size() > maxEnvironment {
		return "", fmt.Errorf(`with %s, the function's variables would have %d bytes, but Lambda allows %d: instead of listing the inputs, add a "tick" field with the scheduled time to each input`,
			InputsVariable, size(), maxEnvironment)
	}
	return value, nil
}

// varies reports whether a delivery of an input can have another hash than the input. Scheduler
// replaces placeholders, and AWS may rewrite a number such as 1.0.
func varies(input any) bool {
	switch input := input.(type) {
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(input)), varies)
	case []any:
		return slices.ContainsFunc(input, varies)
	case json.Number:
		n, err := input.Float64()
		return err != nil || strconv.FormatFloat(n, 'f', -1, 64) != string(input)
	case string:
		return strings.Contains(input, keyword)
	}
	return false
}
