import org.apache.camel.component.platform.http.vertx.VertxPlatformHttpServer;
import org.apache.camel.component.platform.http.vertx.VertxPlatformHttpServerConfiguration;
import org.apache.camel.main.BaseMainSupport;
import org.apache.camel.main.Main;
import org.apache.camel.main.MainListenerSupport;

/** CamelHttp PORT: Camel's Main with an HTTP server on 127.0.0.1. */
public class CamelHttp {
  public static void main(String[] arguments) throws Exception {
    var server = new VertxPlatformHttpServerConfiguration();
    server.setBindHost("127.0.0.1");
    server.setBindPort(Integer.parseInt(arguments[0]));
    var main = new Main();
    main.addMainListener(new MainListenerSupport() {
      @Override
      public void beforeConfigure(BaseMainSupport support) {
        try {
          support.getCamelContext().addService(new VertxPlatformHttpServer(server));
        } catch (Exception error) {
          throw new IllegalStateException(error);
        }
      }
    });
    main.run();
  }
}
