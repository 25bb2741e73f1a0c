import java.net.URI;
import java.util.concurrent.TimeUnit;
import org.apache.hc.client5.http.async.methods.SimpleRequestBuilder;
import org.apache.hc.client5.http.impl.async.HttpAsyncClients;
import org.apache.hc.core5.http.ContentType;

/** Posts an expression, padded to each size, as Camunda's Java client would: Upload URL SIZE... */
public class Upload {
    public static void main(String[] arguments) throws Exception {
        try (var client = HttpAsyncClients.custom().useSystemProperties().disableAutomaticRetries().build()) {
            client.start();
            for (int place = 1; place < arguments.length; place++) {
                var body = "{\"expression\":\"=40+2\"}" + " ".repeat(Integer.parseInt(arguments[place]));
                var request = SimpleRequestBuilder.post(URI.create(arguments[0]));
                request.setBody(body, ContentType.APPLICATION_JSON);
                var response = client.execute(request.build(), null).get(60, TimeUnit.SECONDS);
                System.out.println(response.getVersion() + " " + response.getCode());
            }
        }
    }
}
