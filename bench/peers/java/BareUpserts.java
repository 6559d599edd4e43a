import java.sql.DriverManager;

/** URL STATEMENT KEYS BATCH FIRST END: upserts the rows FIRST to END, and prints the rate of their second half, for which the JVM is warm. */
public class BareUpserts {
  public static void main(String[] args) throws Exception {
    int keys = Integer.parseInt(args[2]), batch = Integer.parseInt(args[3]);
    int first = Integer.parseInt(args[4]), end = Integer.parseInt(args[5]), half = (first + end) / 2;
    // The driver pipelines one execution for each row, instead of sending one bulk command.
    String url = args[0] + "&useServerPrepStmts=true&useBulkStmts=false&useBulkStmtsForInserts=false";
    try (var db = DriverManager.getConnection(url); var upsert = db.prepareStatement(args[1])) {
      db.setAutoCommit(false);
      long start = 0;
      for (int n = first; n < end; n++) {
        if (n == half) start = System.nanoTime();
        upsert.setInt(1, n % keys);
        upsert.setString(2, "item " + n);
        upsert.setInt(3, n);
        upsert.addBatch();
        if ((n + 1) % batch != 0) continue;
        upsert.executeBatch();
        db.commit();
      }
      System.out.println("rate: " + (end - half) * 1e9 / (System.nanoTime() - start));
    }
  }
}
