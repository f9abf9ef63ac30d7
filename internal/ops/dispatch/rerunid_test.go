package dispatch

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
)

func TestResumeTokenAllowsSeparatorsInID(t *testing.T) {
	const text = "c2z0ngg0-my_id.a.c2z0ngg0"
	want := resumeToken{id: "c2z0ngg0-my_id.a", done: time.UnixMilli(946840944384).UTC()}

	if got, err := parseResumeToken(text); err != nil || got != want {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
	if got := want.String(); got != text {
		t.Errorf("got %s, want %s", got, text)
	}
}

func TestResumeTokenRejectsInvalidSuffix(t *testing.T) {
	for _, text := range []string{"a.1_", "a._1", "a.1_-1", "a.1_2_", "a.1_2_3_4"} {
		if token, err := parseResumeToken(text); err == nil {
			t.Errorf("%s was accepted as %+v", text, token)
		}
	}
}

func FuzzResumeTokenRoundTrip(f *testing.F) {
	f.Add(int64(1767322800000), int64(0), int64(0), int64(0))
	f.Add(int64(1), int64(0), int64(0), int64(1767326400000))
	f.Add(int64(1), int64(1767322800123), int64(1767326400000), int64(0))
	f.Fuzz(func(t *testing.T, firstMS, doneMS, unfinishedMS, clearedMS int64) {
		const limit = 1 << 45
		first := time.UnixMilli(firstMS&(limit-1) + 1).UTC()
		want := resumeToken{id: newRerunID(first)}
		if doneMS &= limit - 1; doneMS > 0 {
			want.done = time.UnixMilli(doneMS).UTC()
		}
		if unfinishedMS &= limit - 1; unfinishedMS > 0 {
			want.unfinished = time.UnixMilli(unfinishedMS).UTC()
		}
		if clearedMS &= limit - 1; clearedMS > 0 {
			want.cleared = time.UnixMilli(clearedMS).UTC()
		}

		got, err := parseResumeToken(want.String())
		if at, known := firstTickOf(got.id); err != nil || got != want || !known || !at.Equal(first) {
			t.Errorf("%s: %+v with first tick %s, %v", want, got, at, err)
		}
	})
}

// A token that is accepted must not fail later, after some ticks have run.
func FuzzResumeTokenHasValidID(f *testing.F) {
	for _, text := range []string{"", ".", "a.0", "a.b.c", "\xff.1", "a.-1", "a.1_2", "a_b.1_", "a.zzzzzzzzzzzzzzzz"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		token, err := parseResumeToken(text)
		now := time.Now().Truncate(time.Second)
		if invalid := (events.Tick{Time: now, Force: true, Rerun: token.id}).Check(now); err == nil && (invalid != nil || token.id == "") {
			t.Errorf("%q was accepted: %v", text, invalid)
		}
	})
}
