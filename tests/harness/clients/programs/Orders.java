// SPDX-License-Identifier: GPL-2.0-or-later
// Stores orders through HikariCP and MariaDB Connector/J. applications.py describes the request and the answer.
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;

public class Orders {
  private String step = "connect";
  private long tag;

  private void thinkBefore(String next) {
    LockSupport.parkNanos((10 + tag % 11) * 1_000_000);
    step = next;
  }

  private void execute(Connection db, String text) throws SQLException {
    try (var statement = db.prepareStatement(text)) {
      statement.setLong(1, tag);
      statement.execute();
    }
  }

  private void handle(HikariDataSource pool, HttpExchange request) throws IOException {
    tag = Long.parseLong(request.getRequestURI().getQuery().replaceAll(".*=", ""));
    String text = "";
    try (var db = pool.getConnection()) {
      step = "read";
      execute(db, "SELECT sold, SLEEP(IF(id % 5, 0, 0.2)) FROM stock WHERE id = ? % 500");
      thinkBefore("insert");
      db.setAutoCommit(false);
      execute(db, "INSERT INTO orders (tag) VALUES (?)");
      thinkBefore("update");
      execute(db, "UPDATE stock SET sold = sold + 1 WHERE id = ? % 500");
      thinkBefore("commit");
      db.commit();
      thinkBefore("confirm");
      db.setAutoCommit(true);
      execute(db, "SELECT id FROM orders WHERE tag = ?");
    } catch (SQLException error) {
      text = String.format("%s %s %d: %s", error.getClass().getSimpleName(), error.getSQLState(), error.getErrorCode(),
                           error.getMessage());
    }
    request.getResponseHeaders().set("X-Step", step);
    request.sendResponseHeaders(text.isEmpty() ? 200 : 500, 0);
    request.getResponseBody().write(text.getBytes());
    request.close();
  }

  public static void main(String[] arguments) throws IOException {
    var config =
        System.getenv("SETTINGS").equals("guide") ? new HikariConfig("guide/hikari.properties") : new HikariConfig();
    // Without TLS, the first login to each MySQL server needs its public key.
    config.setJdbcUrl("jdbc:mariadb://" + System.getenv("ADDRESS") + "/shop?allowPublicKeyRetrieval=true");
    config.setUsername("app");
    config.setPassword("app");
    var pool = new HikariDataSource(config);
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("PORT"))), 100);
    server.createContext("/", request -> new Orders().handle(pool, request));
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
  }
}
