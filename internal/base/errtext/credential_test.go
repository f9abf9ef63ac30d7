package errtext_test

import (
	"testing"

	"github.com/solotick/solotick/internal/base/errtext"
)

func TestSplitCredentials(t *testing.T) {
	for _, c := range []struct {
		name, value string
		want        bool
	}{
		{"PAY_API_KEY", "", true},
		{"STRIPE_KEY", "changeme", true},
		{"SMTP_PASS", "1234", true},
		{"jwt_secret", "", true},
		{"SLACK_WEBHOOK_URL", "", true},
		{"SMTP_URL", "smtp://mailer:made-up@mail.example.com:587", true},
		{"SMTP_URL", "smtp://mail.example.com:587", false},
		{"SMTP_HOST", "mail.example.com", false},
		{"TOKEN_TABLE", "", false},
		{"RETENTION_DAYS", "30", false},
	} {
		plain, credentials := errtext.SplitCredentials([]string{c.name}, map[string]string{c.name: c.value})
		if got := credentials != nil; got != c.want || len(plain)+len(credentials) != 1 {
			t.Errorf("%s=%s: got the plain names %v and the credentials %v", c.name, c.value, plain, credentials)
		}
	}
}
