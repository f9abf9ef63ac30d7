//go:build postgres

package samples

import (
	"errors"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/labstack/echo/v4"

	"github.com/solotick/solotick/lockkit/fence"
)

// echoRouter mounts the fence behind authentication.
func echoRouter(store fence.Store, authenticate echo.MiddlewareFunc) http.Handler {
	router := echo.New()
	guarded := fence.Handler(store, http.HandlerFunc(serveWithdrawal))
	router.POST("/withdrawals", echo.WrapHandler(guarded), authenticate)
	return router
}

// ginRouter mounts the fence behind authentication.
func ginRouter(store fence.Store, authenticate gin.HandlerFunc) http.Handler {
	router := gin.New()
	guarded := fence.Handler(store, http.HandlerFunc(serveWithdrawal))
	router.POST("/withdrawals", authenticate, gin.WrapH(guarded))
	return router
}

// serveWithdrawal writes its own error status, which makes the fence roll back.
func serveWithdrawal(w http.ResponseWriter, r *http.Request) {
	if err := withdraw(r); err != nil {
		http.Error(w, "the withdrawal failed", http.StatusInternalServerError)
	}
}

// withdraw fails after its write if the amount exceeds the balance.
func withdraw(r *http.Request) error {
	tx, err := fence.Tx(r.Context())
	if err != nil {
		return err
	}

	var balance int64
	const update = "UPDATE accounts SET balance = balance - $1 WHERE id = 1 RETURNING balance"
	if err := tx.QueryRowContext(r.Context(), update, r.FormValue("amount")).Scan(&balance); err != nil {
		return err
	}
	if balance < 0 {
		return errors.New("insufficient funds")
	}
	return nil
}

const testCredentials = "Bearer test"

func fakeEchoAuthentication(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		if c.Request().Header.Get("Authorization") != testCredentials {
			return echo.ErrUnauthorized
		}
		return next(c)
	}
}

func fakeGinAuthentication(c *gin.Context) {
	if c.GetHeader("Authorization") != testCredentials {
		c.AbortWithStatus(http.StatusUnauthorized)
	}
}

// A withdrawal is a request to a router.
type withdrawal struct {
	amount    string
	token     int64
	anonymous bool
}

func (w withdrawal) wantStatus(t *testing.T, router http.Handler, want int) {
	t.Helper()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/withdrawals?amount="+w.amount, nil)
	fence.SetToken(request, w.token)
	if !w.anonymous {
		request.Header.Set("Authorization", testCredentials)
	}

	response := httptest.NewRecorder()
	router.ServeHTTP(response, request)
	if response.Code != want {
		t.Errorf("%+v: got status %d, want %d", w, response.Code, want)
	}
}

func TestPostgresHandlerInRouters(t *testing.T) {
	gin.SetMode(gin.TestMode)
	routers := map[string]func(fence.Store) http.Handler{
		"Echo": func(store fence.Store) http.Handler { return echoRouter(store, fakeEchoAuthentication) },
		"Gin":  func(store fence.Store) http.Handler { return ginRouter(store, fakeGinAuthentication) },
	}
	failures := map[string]struct {
		request withdrawal
		status  int
	}{
		"stale token":    {withdrawal{amount: "1", token: staleToken}, http.StatusPreconditionFailed},
		"failed handler": {withdrawal{amount: "500", token: currentToken}, http.StatusInternalServerError},
		"no credentials": {withdrawal{amount: "1", token: math.MaxInt64, anonymous: true}, http.StatusUnauthorized},
	}

	for library, newRouter := range routers {
		for name, failure := range failures {
			t.Run(library+"/"+name, func(t *testing.T) {
				b := newBank(t, "pgx", "")
				router := newRouter(&fence.SQLStore{DB: b.DB.DB})
				valid := withdrawal{amount: "10", token: currentToken}
				valid.wantStatus(t, router, http.StatusOK)

				failure.request.wantStatus(t, router, failure.status)
				b.wantAccount(90, 0)

				valid.wantStatus(t, router, http.StatusOK) // the holder is not locked out
				b.wantAccount(80, 0)
			})
		}
	}
}

// This is the mistake that docs/fencing.md warns of. Do not copy it.
func TestPostgresHandlerAsMiddlewareCommitsFailedWrite(t *testing.T) {
	gin.SetMode(gin.TestMode)
	overdraft := withdrawal{amount: "500", token: currentToken}

	t.Run("Echo", func(t *testing.T) {
		b := newBank(t, "pgx", "")
		router := echo.New()
		router.Use(echo.WrapMiddleware(func(next http.Handler) http.Handler {
			return fence.Handler(&fence.SQLStore{DB: b.DB.DB}, next)
		}))
		router.POST("/withdrawals", func(c echo.Context) error { return withdraw(c.Request()) })

		overdraft.wantStatus(t, router, http.StatusOK)
		b.wantAccount(-400, 0)
	})

	t.Run("Gin", func(t *testing.T) {
		b := newBank(t, "pgx", "")
		router := gin.New()
		router.Use(func(c *gin.Context) {
			next := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				c.Request = r
				c.Next()
			})
			fence.Handler(&fence.SQLStore{DB: b.DB.DB}, next).ServeHTTP(c.Writer, c.Request)
		})
		router.POST("/withdrawals", func(c *gin.Context) {
			if err := withdraw(c.Request); err != nil {
				c.AbortWithStatus(http.StatusInternalServerError)
			}
		})

		overdraft.wantStatus(t, router, http.StatusInternalServerError)
		b.wantAccount(-400, 0)
	})
}
