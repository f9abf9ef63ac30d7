package service

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/solotick/solotick/internal/repo/awsenv"
)

func TestMain(m *testing.M) {
	awsenv.Clear()
	m.Run()
}

func TestLoadConfigReadsCurrentSecretInEachRun(t *testing.T) {
	stored := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		json.NewEncoder(w).Encode(map[string]string{"SecretString": <-stored})
	}))
	defer server.Close()

	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": server.URL, "AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": "dummy", "AWS_EC2_METADATA_DISABLED": "true",
		"SMTP_SECRET": "arn:aws:secretsmanager:eu-west-1:000000000000:secret:smtp-AbCdEf", "SMTP_PASSWORD": "",
	} {
		t.Setenv(name, value)
	}

	for _, password := range []string{"made-up-1", "made-up-2"} {
		stored <- password
		if c, err := LoadConfig(t.Context()); err != nil || c.SMTPPassword != password {
			t.Errorf("got %+v, %v, want the password %s", c, err, password)
		}
	}
}

func TestLoadConfigNeedsNoSecretLocally(t *testing.T) {
	t.Setenv("SMTP_SECRET", "")
	t.Setenv("SMTP_PASSWORD", "")
	if c, err := LoadConfig(t.Context()); err != nil || c.SMTPPassword != "dummy-SMTP_SECRET" {
		t.Errorf("got %+v, %v, want a dummy password", c, err)
	}
}
