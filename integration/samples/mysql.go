//go:build mysql

// Updates a row in MySQL, unless a holder with a higher fencing token has already written it.
//
//	CREATE TABLE accounts (id BIGINT PRIMARY KEY, balance BIGINT, fence BIGINT);

package samples

import (
	"context"
	"database/sql"

	"github.com/go-sql-driver/mysql"

	"github.com/solotick/solotick/lockkit/fence"
)

func openForGuardedWrites(dsn string) (*sql.DB, error) {
	config, err := mysql.ParseDSN(dsn)
	if err != nil {
		return nil, err
	}

	config.ClientFoundRows = true
	return sql.Open("mysql", config.FormatDSN())
}

func setBalance(ctx context.Context, tx *sql.Tx, id, balance, token int64) error {
	guard := fence.Column{Name: "fence"}
	update := "UPDATE accounts SET balance = ?, " + guard.Set("?") + " WHERE id = ? AND " + guard.Admits("?")
	result, err := tx.ExecContext(ctx, update, balance, token, id, token, token)
	if err != nil {
		return err
	}

	return guard.Check(ctx, tx, result, "account", token, "SELECT fence FROM accounts WHERE id = ? FOR UPDATE", id)
}
