package errtext

import (
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// minSecret is the length of the shortest value to mask. A shorter value also occurs in harmless text.
const minSecret = 8

var (
	// plainWords matches a value such as postgres or shop-credentials, which can also be a job's name.
	plainWords = regexp.MustCompile(`^(?:(?:[A-Za-z][a-z]{0,14}|[A-Z]{1,15})(?:[ _.-]|$))+$`)
	camelCase  = regexp.MustCompile(`^[A-Za-z][a-z]{1,14}(?:[A-Z][a-z]{1,14})+$`)
	filePath   = regexp.MustCompile(`^[\w.~-]*(?:/[\w.-]*)+$`)
)

// secretValues returns a replacer that masks the secrets among the given NAME=VALUE pairs.
func secretValues(environment []string) *strings.Replacer {
	var secrets []string
	for _, pair := range environment {
		name, value, _ := strings.Cut(pair, "=")
		secret := secretOf(name, strings.TrimSpace(value)) // a stray newline is a common cause of the error itself
		if secret == "" {
			continue
		}

		quoted := strconv.Quote(secret)
		secrets = append(secrets, secret, quoted[1:len(quoted)-1], url.QueryEscape(secret))
	}

	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // a secret can start with another
	var pairs []string
	for _, secret := range secrets {
		pairs = append(pairs, secret, mask)
	}
	return strings.NewReplacer(pairs...)
}

// secretOf returns the secret part of a variable's value, or "".
func secretOf(name, value string) string {
	words := strings.Split(strings.ToLower(name), "_")
	last := words[len(words)-1]
	has := func(wanted ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(wanted, word) })
	}

	if has("webhook", "hook") && strings.HasPrefix(value, "http") {
		if token := path.Base(beforeAny(value, "?#")); looksRandom(token) && !strings.Contains(token, ".") {
			return token
		}
		return ""
	}

	// SECRET_NAME and TOKEN_TABLE only say where a secret is.
	locates := slices.Contains([]string{
		"arn", "bucket", "dir", "endpoint", "file", "host", "id", "name", "param", "parameter", "path", "prefix", "queue", "table", "uri", "url",
	}, last)
	isWorkingDirectory := name == "PWD"
	isFencingToken := last == "token" && isNumber(value)
	certain := isSecret(name) || last == "pass" || last == "pwd" || has("password", "passwd", "passphrase")
	possible := has("apikey", "auth", "authorization", "credential", "credentials", "key", "keys", "salt", "secret", "secrets", "token", "tokens")

	switch {
	case locates, isWorkingDirectory, isFencingToken, !certain && !possible, isHarmless(value):
		return ""
	case certain, looksRandom(value) && !camelCase.MatchString(value): // SORT_KEY names an attribute
		return value
	}
	return ""
}

// isHarmless reports whether a value is short, plain words, a path or an ARN.
func isHarmless(value string) bool {
	isPath := filePath.MatchString(value) && !looksRandom(value) // base64 also has slashes
	return len(value) < minSecret || plainWords.MatchString(value) || isPath || strings.HasPrefix(value, "arn:")
}
