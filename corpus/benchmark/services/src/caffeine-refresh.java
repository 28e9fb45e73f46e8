// Caches the notes of the store, and refreshes them after a minute. A write invalidates its note.
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import module java.base;

class Server implements Notes {
    private final LoadingCache<String, byte[]> cache = Caffeine.newBuilder()
        .maximumSize(10_000)
        .expireAfterWrite(Duration.ofMinutes(5))
        .refreshAfterWrite(Duration.ofMinutes(1))
        .build(Server::load);

    private static HttpURLConnection open(String id) throws IOException {
        var connection = (HttpURLConnection) URI.create("http://store:8080/notes/" + id).toURL().openConnection();
        connection.setConnectTimeout(2000);
        connection.setReadTimeout(2000);
        return connection;
    }

    private static byte[] load(String id) throws IOException {
        var connection = open(id);
        if (connection.getResponseCode() == 404) return null;
        try (var body = connection.getInputStream()) {
            var text = body.readAllBytes();
            if (text.length != connection.getContentLength()) throw new EOFException("the answer has broken off");
            return text;
        }
    }

    public void write(String id, byte[] text) throws IOException {
        var connection = open(id);
        connection.setRequestMethod("PUT");
        connection.setDoOutput(true);
        // A streamed request is never sent twice, so it cannot overwrite a later one.
        connection.setFixedLengthStreamingMode(text.length);
        try {
            try (var body = connection.getOutputStream()) {
                body.write(text);
            }
            connection.getInputStream().close();
        } finally {
            cache.invalidate(id);
        }
    }

    public byte[] read(String id) {
        return cache.get(id);
    }

    void main() throws IOException {
        serve();
    }
}
