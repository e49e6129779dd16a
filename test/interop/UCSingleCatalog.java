// Connects Spark to the managed Delta tables of Unity Catalog.
//
// Delta's own library has the client that creates, loads and commits to them, but enables it only
// behind a class of this name.  This one stands in for Unity Catalog's Spark connector, which has
// a build for each version of Spark and adds nothing that the tests use.

package io.unitycatalog.spark;

import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.delta.catalog.DeltaCatalog;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

public class UCSingleCatalog extends DeltaCatalog {
  @Override
  public void initialize(String name, CaseInsensitiveStringMap options) {
    setDelegateCatalog(new NoTables(name));
    super.initialize(name, options);
  }

  /** Has the tables that Delta's client does not handle. */
  public record NoTables(String name) implements TableCatalog {
    public void initialize(String name, CaseInsensitiveStringMap options) {}

    public Identifier[] listTables(String[] namespace) {
      return new Identifier[0];
    }

    public Table loadTable(Identifier ident) throws NoSuchTableException {
      throw new NoSuchTableException(ident);
    }

    public Table alterTable(Identifier ident, TableChange... changes) {
      throw new UnsupportedOperationException();
    }

    public boolean dropTable(Identifier ident) {
      throw new UnsupportedOperationException();
    }

    public void renameTable(Identifier from, Identifier to) {
      throw new UnsupportedOperationException();
    }
  }
}
