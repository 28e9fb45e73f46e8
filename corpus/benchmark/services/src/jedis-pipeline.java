// Keeps notes in Redis, through a pool. A write also lists its note, in the same pipeline.
import java.io.IOException;
import redis.clients.jedis.JedisPooled;

class Server implements Notes {
    private final JedisPooled redis = new JedisPooled("redis", 6379);

    public void write(String id, byte[] text) {
        try (var pipeline = redis.pipelined()) {
            var stored = pipeline.set(id.getBytes(), text);
            var listed = pipeline.sadd("notes", id);
            pipeline.sync();
            // These throw if Redis has refused a command.
            stored.get();
            listed.get();
        }
    }

    public byte[] read(String id) {
        return redis.get(id.getBytes());
    }

    void main() throws IOException {
        serve();
    }
}
