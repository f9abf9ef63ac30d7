package wire

import (
	"crypto/sha256"
	"encoding/hex"
	"math/bits"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/lockkit"
)

// Keys of a lap in a cursor.
const (
	keyLapPages = "pages" // N; optional
	keyLapToken = "lap"   // S; present with keyLapPages
)

// Lap detects page tokens that cycle, even if no run sees the whole cycle. It follows Brent's algorithm: it
// remembers the token after page 1, 2, 4, 8 and so on, until a remembered token is part of the cycle.
type Lap struct {
	pages int
	token string // a hash
}

// Pass returns the lap after another page, which has returned the given token.
func (l Lap) Pass(next string) Lap {
	l.pages++
	if bits.OnesCount(uint(l.pages)) == 1 { // never negative
		return l.Remember(next)
	}
	return l
}

// Remember returns a lap that repeats at the given token.
func (l Lap) Remember(token string) Lap {
	l.token = hashToken(token)
	return l
}

// Repeats reports whether the token is the remembered one.
func (l Lap) Repeats(token string) bool { return l.token == hashToken(token) }

func hashToken(token string) string {
	sum := sha256.Sum256([]byte(token))
	return hex.EncodeToString(sum[:8])
}

func (l Lap) encode(m lockkit.Item) {
	if l.token != "" {
		m[keyLapPages] = attribute.Number(int64(l.pages))
		m[keyLapToken] = attribute.String(l.token)
	}
}

func decodeLap(m lockkit.Item) Lap {
	return Lap{pages: count(m[keyLapPages]), token: text(m[keyLapToken])}
}
