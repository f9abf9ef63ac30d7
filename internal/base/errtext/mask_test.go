package errtext

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/repo/seed"
)

// maskedTexts has a mask instead of each secret. The texts without a mask have no secret.
var maskedTexts = []string{
	"Command '['pg_dump', 'postgres://app:***@db:5432/shop']' returned non-zero exit status 1.",
	"redis://:***@cache,smtp://me@example.com:***@[::1]:25/a@b",
	"Max retries exceeded with url: /rates?api_key=***&day=2 (Caused by a timeout)",
	`Get "https://s3.test/a?X-Amz-Security-Token=***&X-Amz-Signature=***": EOF`,
	"get https://a.test/?sig=***: refused (https://a.test/?a=1&amp;clientSecret=***)",
	"jdbc:sqlserver://db:1433;user=me@corp;password=***",
	"https://a.test/?next=https://me:***@b.test/",
	`status 502: {"url":"https://a.test/?day=2\u0026api_key=***"}`,
	`get /a?token=*** (item "/a?token=7")`,

	"", "disk full", "é\xff", "why? key=7", "mail me@example.com at 10:30",
	"http://db:80/users/me@example.com", "http://db:8080?to=me@example.com", "http://[::1]:80/@me",
	"postgres://db:5432/shop?user=me@corp", "['postgres://db:5432/shop','me@example.com']",
	"ssh://git@example.com:22/a", "file:///C:/a@b", "['http://db:80','me@example.com']",
	"/a?pageToken=7&next_token=8&sort_key=id&monkey=1&token=&tokens=9",
	`repeated; the key is "a\"?key=7"`, `repeated; the token is "/a?token=7"`, `invalid; the cursor is "ftp://a:b@c"`,
	`no items; the last key is "/a?key=7"`, `singleton: invalid cursor "/a?token=7": not JSON`,
	`run: solotick progress a --set-cursor '{"after_item":"it'\''s /a?key=7"}' --reason ...`,
	`run: solotick progress a --set-cursor ftp://a:b@c --reason ...`,
}

func TestMaskReplacesOnlySecrets(t *testing.T) {
	random := seed.Rand(t)
	for range 2000 {
		var parts []string
		for range 1 + random.IntN(4) {
			parts = append(parts, maskedTexts[random.IntN(len(maskedTexts))])
		}
		secret := make([]byte, random.IntN(20))
		for i := range secret {
			secret[i] = byte(random.Uint32())
		}

		want := strings.Join(parts, " ")
		text := strings.ReplaceAll(want, mask, url.QueryEscape(string(secret))+"7")
		if got := Mask(text); got != want {
			t.Fatalf("Mask(%q)\n got %q\nwant %q", text, got, want)
		}
	}
}

func TestMaskReplacesUnescapedPassword(t *testing.T) {
	for _, password := range []string{"p@ss", "a/b+c=", "/ab+c=", "7/b+c=", "1#a?b", "a:b[c]'d", "12345", "pässword", "a&key=b", "12345/rest", "p@ss/rest"} {
		if got := Mask("postgres://app:" + password + "@db/shop"); got != "postgres://app:***@db/shop" {
			t.Errorf("password %q: got %q", password, got)
		}
	}
}

// The texts are errors of Go, Python and Node.js. The secrets are made up.
func TestMaskReplacesTokens(t *testing.T) {
	for _, token := range []string{"MadeUp0Token1For2Test3Ab", "MadeUpTokenWithoutDigits", "madeuptokeninlowercaseonly", "00000000-aaaa-0000-aaaa-000000000000"} {
		for _, want := range []string{
			"404 Client Error: Not Found for url: http://127.0.0.1:8080/services/T01/B02/***",
			"HTTPConnectionPool(host='chat.test', port=443): Max retries exceeded with url: /services/T01/B02/*** (Caused by a timeout)",
			`Post "https://chat.test/api/webhooks/123456789012345678901/***?wait=true": EOF`,
			"Max retries exceeded with url: /hooks/***.",
			"post https://shop.webhook.office.test/a/***/b: 400",
			"https://hooks.chat.test/***",
			"Not Found for url: https://chat.test/bot12345:***/sendMessage",
			"Not Found for url: https://weather.test/today?appid=***",
			"Command '['git', 'https://***@git.test/shop.git']' returned non-zero exit status 1.",
			"get https://***:***@git.test and https://***:@pay.test",
		} {
			if got := Mask(strings.ReplaceAll(want, mask, token)); got != want {
				t.Errorf("token %s\n got %s\nwant %s", token, got, want)
			}
		}
	}
}

func TestMaskKeepsIdentifiers(t *testing.T) {
	for _, text := range []string{
		"User: arn:aws:sts::123456789012:assumed-role/shop-ReportServiceRole1A2B3C4D-XyZ123/report is not authorized",
		`Get "https://api.test/v1/orders/3f2b8c1e-7a4d-4e9b-b1c6-0d5e8f7a9b2c?page=3": EOF`,
		`Get "https://a1b2c3d4e5f6g7h8i9j0k1.execute-api.test/prod": EOF`,
		"https://sqs.test/123456789012/shop-WebhookQueue1A2B3C4D-x1Y2z3A4b5C6",
		"https://api.test/services/orders/ord1A2b3C4d5E6f7G8h9I0j",
		"https://api.test/webhooks/failed-deliveries-of-2026/1A2b3C4d5E6f7G8h9I0j.json",
		"cannot read s3://shop-exports4a7e3555-1x9k2m/webhooks/1A2b3C4d5E6f7G8h9I0j",
		"open /var/task/hooks/send_monthly_invoice_reminder: no such file",
		"postgres://shop_reporting_user1:***@db/shop",
		`failed (item "https://chat.test/hooks/MadeUp0Token1For2Test3Ab")`,
	} {
		if got := Mask(text); got != text {
			t.Errorf("got  %s\nwant %s", got, text)
		}
	}
}

func TestMaskReplacesValuesOfSecretVariables(t *testing.T) {
	for variable, secret := range map[string]bool{
		"DB_PASSWORD=Made-up-password-7":              true,
		"PGPASSWORD=madeup123":                        true,
		"DB_PASSWORD_PROD=MadeUpPassword":             true,
		"SMTP_PASS=madeupapppassword":                 true,
		`MYSQL_PWD=made"up\ p@ss`:                     true,
		"STRIPE_KEY=made_up_Ab1Cd2Ef3Gh4\n":           true,
		"SECRET_KEY_BASE=0a1b2c3d4e5f0a1b2c3d":        true,
		"AWS_SECRET_ACCESS_KEY=/Made1Up2/Ab3Cd4Ef5Gh": true,
		"API_TOKEN=made-up-1":                         true,
		"AUTH_HEADER=Bearer Made1Up2Ab3Cd4Ef5Gh":      true,
		"AUTHORIZATION=Basic Made1Up2Ab3Cd4Ef5Gh":     true,

		"API_KEY_HEADER=Ocp-Apim-Subscription-Key":    false,
		"PWD=/srv/Shop Jobs/2026":                     false,
		"PWD=/srv/releases/0a1b2c3d4e5f0a1b2c3d":      false,
		"POSTGRES_PASSWORD=postgres":                  false,
		"DB_PASSWORD=abc1":                            false,
		"DB_SECRET=shop-database-credentials":         false,
		"DB_SECRET=prod/shop/db1":                     false,
		"API_TOKEN=/run/secrets/token1":               false,
		"DB_SECRET=arn:aws:secretsmanager:::a-Ab1Cd2": false,
		"SECRET_NAME=shop-Secret1A2B3C4D-x1Y2z3":      false,
		"TOKEN_TABLE=shop-Tokens1A2B3C4D-x1Y2z3":      false,
		"SORT_KEY=created_at_2026":                    false,
		"SORT_KEY=createdAtTimestampMillis":           false,
		"EXPORT_KEY=daily/orders-2026-12-01-0001.csv": false,
		"SOLOTICK_TOKEN=1798919590873":                false,
		"MONKEY=Ab1Cd2Ef3Gh4Ij5Kl6":                   false,
	} {
		t.Run(variable, func(t *testing.T) {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value) // as a handler can, after an earlier error
			value = strings.TrimSpace(value)

			const format = "false -p%s: %q, get /a?q=%s (item %q)"
			text := fmt.Sprintf(format, value, value, url.QueryEscape(value), value)
			want := text
			if secret {
				want = fmt.Sprintf(format, mask, mask, mask, value)
			}
			if got := Mask(text); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}

func TestMaskReplacesTokenOfWebhookVariable(t *testing.T) {
	t.Setenv("CHAT_WEBHOOK_URL", "https://chat.test/in/MadeUp0Token1For2Test3Ab")
	if got, want := Mask("with url: /in/MadeUp0Token1For2Test3Ab"), "with url: /in/***"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzMask(f *testing.F) {
	for _, text := range maskedTexts {
		f.Add(strings.ReplaceAll(text, mask, "hunter2"))
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := Mask(text)
		if got != text && !strings.Contains(got, mask) {
			t.Errorf("Mask(%q) = %q, which has no mask", text, got)
		}
		if !IsMaskedIn(got, text) {
			t.Errorf("Mask(%q) = %q, which changes more than secrets", text, got)
		}
		if utf8.ValidString(text) && !utf8.ValidString(got) {
			t.Errorf("Mask(%q) = %q, which splits a character", text, got)
		}
	})
}

// BenchmarkMask repeats fragments that each start a search. The throughput must not depend on the size.
func BenchmarkMask(b *testing.B) {
	for _, fragment := range []string{"a ", "://a:", "://a:b@", "/hooks", "//a.", "?", "?a=", ";key=", `\u0026`, ` (item "\`, " --set-cursor '"} {
		for _, size := range []int{1 << 16, 1 << 20} {
			text := strings.Repeat(fragment, size/len(fragment))
			b.Run(fmt.Sprintf("%q/%d", fragment, size), func(b *testing.B) {
				b.SetBytes(int64(len(text)))
				for b.Loop() {
					Mask(text)
				}
			})
		}
	}
}
