//go:build postgres

package accounts

import (
	"errors"
	"net/http"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/labstack/echo/v4"

	"github.com/solotick/solotick/lockkit/fence"
)

// This is the mistake that docs/fencing.md warns of. Do not copy it.
func TestPostgresHandlerAsMiddlewareCommitsFailedWrite(t *testing.T) {
	writeAndFail := func(r *http.Request) error {
		tx, err := fence.Tx(r.Context())
		if err == nil {
			_, err = addEntry(r, tx, 1)
		}
		return errors.Join(err, errors.New("failed after the write"))
	}

	t.Run("Echo", func(t *testing.T) {
		inBank(t, func(b *bank) {
			router := echo.New()
			router.Use(echo.WrapMiddleware(func(next http.Handler) http.Handler {
				return fence.Handler(&fence.SQLStore{DB: b.db}, next)
			}))
			router.POST("/accounts/1/entries", func(c echo.Context) error { return writeAndFail(c.Request()) })

			b.service = router
			b.wantStatus(b.debit("1", currentToken), http.StatusOK)
			b.wantBalance(1, 90)
		})
	})

	t.Run("Gin", func(t *testing.T) {
		gin.SetMode(gin.TestMode)
		inBank(t, func(b *bank) {
			router := gin.New()
			router.Use(func(c *gin.Context) {
				next := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
					c.Request = r
					c.Next()
				})
				fence.Handler(&fence.SQLStore{DB: b.db}, next).ServeHTTP(c.Writer, c.Request)
			})
			router.POST("/accounts/1/entries", func(c *gin.Context) {
				_ = c.AbortWithError(http.StatusInternalServerError, writeAndFail(c.Request))
			})

			b.service = router
			b.wantStatus(b.debit("1", currentToken), http.StatusInternalServerError)
			b.wantBalance(1, 90)
		})
	})
}
