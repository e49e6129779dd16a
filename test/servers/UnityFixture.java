// Runs the open-source Unity Catalog server, configured by etc/conf in the current directory.
//
//     java UnityFixture.java PORT USER ...
//
// It writes a token for each user to USER.token, in place of an identity provider.

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerPort;
import io.unitycatalog.server.UnityCatalogServer;
import io.unitycatalog.server.security.SecurityContext;

Field field(Class<?> type, String name) throws Exception {
  Field field = type.getDeclaredField(name);
  field.setAccessible(true);
  return field;
}

void main(String[] args) throws Exception {
  int port = Integer.parseInt(args[0]);
  UnityCatalogServer unity = UnityCatalogServer.builder().port(port).build();
  Server http = (Server) field(UnityCatalogServer.class, "server").get(unity);
  SecurityContext issuer =
      (SecurityContext) field(UnityCatalogServer.class, "securityContext").get(unity);

  // The server would listen on all interfaces, and has no setting for that.
  for (ServerPort listener : http.config().ports()) {
    field(ServerPort.class, "localAddress").set(listener, new InetSocketAddress(
        InetAddress.getLoopbackAddress(), listener.localAddress().getPort()));
  }
  for (int i = 1; i < args.length; i++) {
    Files.writeString(Path.of(args[i] + ".token"),
        issuer.createAccessToken(args[i], Duration.ofDays(1)));
  }
  unity.start();
  Thread.currentThread().join();
}
