// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import io.nebis.engine.NativeRules;
import io.nebis.engine.SqlTrait;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** What a server's error says about the statement that caused it. The engine has the table of errors. */
public final class SqlErrors {
    private SqlErrors() { }

    /** Returns whether an error shows that the server did not apply a single statement. */
    public static boolean wasRefused(SQLException error, SqlDialect dialect) {
        return wasRefused(error, error.getSQLState(), error.getErrorCode(), dialect);
    }

    /** The same for the error of any driver. */
    public static boolean wasRefused(Throwable error, String state, int code, SqlDialect dialect) {
        if (state == null) {
            return false;
        }
        boolean hasMysqlNumber = dialect == SqlDialect.MYSQL || "HY000".equals(state) || "01000".equals(state);
        return NativeRules.sqlErrorHas(SqlTrait.REFUSAL, state, hasMysqlNumber ? code : 0)
                || isFromPostgres(error) && !NativeRules.sqlErrorHas(SqlTrait.SESSION_FAULT, state, 0);
    }

    /** Returns whether an error says nothing about its statement, which may succeed later. */
    public static boolean isTransient(SQLException error) {
        return error instanceof SQLTransientException || error instanceof SQLRecoverableException
                || NativeRules.sqlErrorHas(SqlTrait.TRANSIENT, error.getSQLState(), error.getErrorCode());
    }

    /** A function can raise any state, also one that the driver uses for a statement that has succeeded. */
    private static boolean isFromPostgres(Throwable error) {
        if (error instanceof SQLException) {
            Method message = ClassUtils.getMethodIfAvailable(error.getClass(), "getServerErrorMessage");
            return message != null && message.trySetAccessible()
                    && ReflectionUtils.invokeMethod(message, error) != null;
        }
        // This class makes the R2DBC driver's exceptions from the server's messages.
        return error.getClass().getName().startsWith("io.r2dbc.postgresql.ExceptionFactory$");
    }
}
