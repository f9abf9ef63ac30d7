package itemloop

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
)

// hashSize is the number of bytes that identify a key. Two of a page's 200 keys have the same hash
// with a probability of 1 in 10^15.
const hashSize = 8

func hash(key string) string {
	sum := sha256.Sum256([]byte(key))
	return string(sum[:hashSize])
}

// KeySet is a set of item keys, stored as hashes with the oldest first. The zero value is empty.
type KeySet string

// Encode returns the stored form of the set.
func (s KeySet) Encode() string { return base64.RawURLEncoding.EncodeToString([]byte(s)) }

// DecodeKeySet reverses [KeySet.Encode]. It reports false for any other text.
func DecodeKeySet(text string) (_ KeySet, ok bool) {
	hashes, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(hashes)%hashSize != 0 {
		return "", false
	}
	return KeySet(hashes), true
}

// Len returns the number of keys.
func (s KeySet) Len() int { return len(s) / hashSize }

// index returns the offset of a hash, or -1.
func (s KeySet) index(hash string) int {
	for i := 0; i+hashSize <= len(s); i += hashSize {
		if string(s[i:i+hashSize]) == hash {
			return i
		}
	}
	return -1
}

// Has reports whether the set has the key.
func (s KeySet) Has(key string) bool { return s != "" && s.index(hash(key)) >= 0 }

// With returns the set with the key as its newest.
func (s KeySet) With(key string) KeySet {
	h := hash(key)
	if i := s.index(h); i >= 0 {
		s = s[:i] + s[i+hashSize:]
	}
	return s + KeySet(h)
}

// Newest returns the newest n keys of the set.
func (s KeySet) Newest(n int) KeySet { return s[max(s.Len()-n, 0)*hashSize:] }

// RecordedKey returns the form in which a skipped item's key is recorded, within limit bytes. A
// longer key is cut and ends with a hash of the whole key, so that different keys stay different.
func RecordedKey(key string, limit int) string {
	if len(key) <= limit {
		return key
	}
	end := fmt.Sprintf("…%x", hash(key))
	return strings.ToValidUTF8(key[:limit-len(end)], "") + end
}

const blameStart, blameEnd = ` (item "`, `")`

// Blame returns the text that ends the error of an item. It follows the cause, and shortens a long
// key, so that both fit in the lock item.
func Blame(key string) string {
	const whole, half = 36, 12 // a UUID stays whole
	text := Quote(key)
	if text = text[1 : len(text)-1]; len(text) > whole {
		text = strings.ToValidUTF8(text[:half]+"…"+text[len(text)-half:], "")
	}
	return blameStart + text + blameEnd
}

// ExactBlame is like [Blame], but a hash precedes a shortened key, because keys such as paths can differ only in
// the middle. The text is stored, so it must not change.
func ExactBlame(key string) string {
	blame := Blame(key)
	if strings.Contains(blame, Quote(key)) { // the key is whole
		return blame
	}
	return fmt.Sprintf(" [key %x]%s", hash(key)[:3], blame)
}

// keyHash matches the hash of an [ExactBlame].
var keyHash = regexp.MustCompile(` \[key [0-9a-f]{6}\]` + regexp.QuoteMeta(blameStart))

// Blames reports whether the error on a lock item says that the item failed. If the error has no hash, it also blames
// other long keys with the same start and end.
func Blames(recorded, key string) bool {
	switch {
	case keyHash.MatchString(recorded):
		return strings.HasSuffix(recorded, ExactBlame(key))
	case BlamesAny(recorded):
		return strings.HasSuffix(recorded, Blame(key))
	}

	// Earlier releases began the error with the key, and cut it anywhere.
	const shown = 20
	earlier := "item " + Quote(key) + ":"
	return strings.Contains(recorded, earlier[:min(len(earlier), shown)])
}

// BlamesAny reports whether the error on a lock item ends with the [Blame] of any item.
func BlamesAny(recorded string) bool {
	return strings.Contains(recorded, blameStart) && strings.HasSuffix(recorded, blameEnd)
}
