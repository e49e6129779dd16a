import org.apache.iceberg.CatalogUtil;
import org.apache.iceberg.catalog.Catalog;
import org.apache.iceberg.rest.RESTCatalogAdapter;
import org.apache.iceberg.rest.RESTCatalogServlet;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;

/**
 * Serves Iceberg's reference REST catalog on the loopback interface only.
 *
 * <p>Arguments: the port, then KEY=VALUE properties of the backing catalog.
 */
void main(String[] args) throws Exception {
  Map<String, String> properties = new HashMap<>();
  for (int i = 1; i < args.length; i++) {
    String[] pair = args[i].split("=", 2);
    properties.put(pair[0], pair[1]);
  }
  Catalog backing = CatalogUtil.buildIcebergCatalog("backing", properties, null);

  // Identifiers in paths can contain encoded slashes and control characters.
  HttpConfiguration http = new HttpConfiguration();
  http.setUriCompliance(UriCompliance.UNSAFE);
  ServletContextHandler context = new ServletContextHandler();
  context.getServletHandler().setDecodeAmbiguousURIs(true);
  context.addServlet(new RESTCatalogServlet(new RESTCatalogAdapter(backing)), "/*");

  Server jetty = new Server();
  ServerConnector connector = new ServerConnector(jetty, new HttpConnectionFactory(http));
  connector.setHost("127.0.0.1");
  connector.setPort(Integer.parseInt(args[0]));
  jetty.addConnector(connector);
  jetty.setHandler(context);
  jetty.start();
  jetty.join();
}
