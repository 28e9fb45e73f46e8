import java.io.*;
import java.sql.*;

/** Runs one SQL statement for each line of input, and prints one line: "ok", the first value, or the error. */
public class Store {
  public static void main(String[] argv) throws Exception {
    var statement = DriverManager.getConnection(argv[0], "SA", "").createStatement();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; )
      try {
        var rows = statement.execute(line) ? statement.getResultSet() : null;
        System.out.println("ok" + (rows != null && rows.next() ? rows.getString(1) : ""));
      } catch (SQLException error) {
        System.out.println(error.toString().replace('\n', ' '));
      }
  }
}
