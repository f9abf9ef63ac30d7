package errtext

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// userName matches a URL's user name, after its password has been masked.
	userName = regexp.MustCompile(`://[\w.~%+=-]+(?::(?:\*\*\*)?)?@`)
	// address matches a URL or a path, without its query.
	address = regexp.MustCompile(`[\w.~%+=:@*/-]+`)
	// botToken matches Telegram's token. The number before the colon only identifies the bot.
	botToken = regexp.MustCompile(`(/bot\d+(?::|%3A))[\w-]{20,}`)
	// webhook matches an address up to the host or the directory that identifies a webhook. Python's
	// errors separate the host from the path, so Slack's paths are listed too.
	webhook = regexp.MustCompile(`^(?:.*?//(?:[^/]*\.)?(?:web)?hooks?\.[^/]*|.*?/(?i:(?:incoming-?)?(?:web)?hooks?(?:b2)?)|.*?/(?:services|triggers|workflows)/T[A-Z\d]+)/`)

	alphanumeric = regexp.MustCompile(`[A-Za-z\d]+`)
	syllable     = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+|\d+`)
)

// maskTokens replaces the tokens in URLs' user names, and in the paths of webhooks and bots. Other paths
// stay exact, because their long words are usually the IDs that an operator needs for a repair.
func maskTokens(text string) string {
	if !strings.Contains(text, "/") {
		return text
	}

	text = userName.ReplaceAllStringFunc(text, func(match string) string {
		user := beforeAny(match[len("://"):], ":@")
		if !looksRandom(user) {
			return match
		}
		return strings.Replace(match, user, mask, 1)
	})
	text = botToken.ReplaceAllString(text, "${1}"+mask)
	return address.ReplaceAllStringFunc(text, maskWebhook)
}

// maskWebhook replaces the tokens in a URL or a path, if it is a webhook's address.
func maskWebhook(url string) string {
	start := webhook.FindString(url)
	if start == "" || strings.Contains(start, "s3://") || strings.Contains(start, "arn:") {
		return url
	}

	path := strings.TrimRight(url, ".:") // the message's own punctuation
	segments := strings.Split(path[len(start):], "/")
	for i, segment := range segments {
		isFile := strings.Contains(segment, ".")
		if !isFile && looksRandom(segment) {
			segments[i] = mask
		}
	}
	return start + strings.Join(segments, "/") + url[len(path):]
}

// looksRandom reports whether a machine has probably generated a text. Such a text is hexadecimal, has
// a very long word, or often changes between lowercase letters, capitals and digits. A number is an ID.
func looksRandom(text string) bool {
	const minLength, longWord, minHexadecimal = 16, 20, 32
	if len(text) < minLength || isNumber(text) {
		return false
	}

	words := alphanumeric.FindAllString(text, -1)
	length := len(strings.Join(words, ""))
	changes := len(syllable.FindAllString(text, -1)) - len(words)
	hexadecimal := length >= minHexadecimal && strings.Trim(text, "0123456789abcdefABCDEF-") == ""
	hasLongWord := slices.ContainsFunc(words, func(word string) bool { return len(word) >= longWord })
	return hexadecimal || hasLongWord || (changes > 0 && changes*5 >= length)
}

func isNumber(text string) bool { return strings.Trim(text, "0123456789") == "" }
