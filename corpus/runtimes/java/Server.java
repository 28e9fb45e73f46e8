// A durable store with a virtual thread for each request. ../README.md describes its interface and its bug.
import module java.base;
import module jdk.httpserver;

final Path folder = Path.of("/data"), file = folder.resolve("store");
final Pattern swap = Pattern.compile("\\{\"from\":(-?\\d+),\"to\":(-?\\d+)}");
Map<String, Long> values = new HashMap<>();

record Answer(int status, Object body) {}

void sync(Path path) throws IOException {
  try (var channel = FileChannel.open(path)) {
    channel.force(true);
  }
}

Answer store(String key, long value) {
  var next = new HashMap<>(values);
  next.put(key, value);
  var path = System.getenv().getOrDefault("FIXED", "").isEmpty() ? file : folder.resolve("store.new");
  try {
    Files.writeString(path, next.entrySet().stream().map(entry -> entry + "\n").collect(Collectors.joining()));
    sync(path);
    if (path != file) Files.move(path, file, StandardCopyOption.ATOMIC_MOVE);
    sync(folder);
  } catch (IOException error) {
    return new Answer(500, error);
  }
  values = next;
  return new Answer(200, value);
}

synchronized Answer serve(String method, String key, String body) {
  if (method.equals("PUT")) return store(key, Long.parseLong(body));
  if (key.equals("/set"))
    return new Answer(200, values.keySet().stream().filter(one -> one.startsWith("/set/")).map(values::get).toList());
  var value = values.get(key);
  if (method.equals("GET")) return new Answer(value == null ? 404 : 200, value);
  var numbers = swap.matcher(body);
  if (!numbers.matches()) return new Answer(400, body);
  if (!Long.valueOf(numbers.group(1)).equals(value)) return new Answer(409, value);
  return store(key, Long.parseLong(numbers.group(2)));
}

void main() throws IOException {
  if (Files.exists(file))
    for (var line : Files.readAllLines(file)) {
      var parts = line.split("=");
      values.put(parts[0], Long.valueOf(parts[1]));
    }
  sync(folder);

  var server = HttpServer.create(new InetSocketAddress(8080), 0);
  server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
  server.createContext("/", exchange -> {
    try (exchange) {
      var body = new String(exchange.getRequestBody().readAllBytes());
      var answer = serve(exchange.getRequestMethod(), exchange.getRequestURI().getPath(), body);
      var bytes = String.valueOf(answer.body()).getBytes();
      exchange.sendResponseHeaders(answer.status(), bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  });
  server.start();
}
