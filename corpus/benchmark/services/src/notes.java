// The HTTP interface of the services in Java that keep notes.
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import module java.base;

interface Notes {
    void write(String id, byte[] text) throws IOException;

    /** Returns null if there is no such note. */
    byte[] read(String id) throws IOException;

    /** PUT /notes/ID calls {@code write}, and GET calls {@code read}. An error is a 503. */
    default void serve() throws IOException {
        var server = HttpServer.create(new InetSocketAddress(8080), 128, "/notes/", this::answer);
        server.setExecutor(Executors.newCachedThreadPool());
        server.start();
    }

    private void answer(HttpExchange exchange) throws IOException {
        var id = exchange.getRequestURI().getPath().substring("/notes/".length());
        var text = new byte[0];
        int status;
        try {
            if (exchange.getRequestMethod().equals("PUT")) write(id, exchange.getRequestBody().readAllBytes());
            else text = read(id);
            status = text == null ? 404 : 200;
        } catch (IOException | RuntimeException error) {
            status = 503;
            text = error.toString().getBytes();
        }
        try (exchange) {
            var isEmpty = text == null || text.length == 0;
            exchange.getResponseHeaders().set("content-type", "text/plain");
            exchange.sendResponseHeaders(status, isEmpty ? -1 : text.length);
            if (!isEmpty) exchange.getResponseBody().write(text);
        }
    }
}
