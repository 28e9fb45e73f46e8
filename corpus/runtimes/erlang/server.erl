%% A durable store in a named node, which starts the daemon epmd. ../README.md describes its interface and its bug.
-module(server).
-export([start/0]).

-define(STORE, "/data/store").

start() ->
    Values = case file:read_file(?STORE) of
        {error, enoent} -> #{};
        {ok, <<>>} -> #{};
        {ok, Data} -> binary_to_term(Data)
    end,
    ok = sync("/data", [directory]),
    register(store, self()),
    Options = [binary, {packet, http_bin}, {active, false}, {reuseaddr, true}, {backlog, 128}],
    {ok, Listener} = gen_tcp:listen(8080, Options),
    spawn(fun() -> accept(Listener) end),
    loop(Values).

sync(Path, Modes) ->
    {ok, File} = file:open(Path, [raw, read | Modes]),
    try file:sync(File) after file:close(File) end.

save(Values) ->
    Path = case os:getenv("FIXED", "") of "" -> ?STORE; _ -> ?STORE ".new" end,
    ok = file:write_file(Path, term_to_binary(Values), [raw]),
    ok = sync(Path, []),
    ok = case Path of ?STORE -> ok; _ -> file:rename(Path, ?STORE) end,
    ok = sync("/data", [directory]).

store(Key, Value, Values) ->
    try save(Values#{Key => Value}) of
        ok -> {200, Value, Values#{Key => Value}}
    catch
        error:{badmatch, _} -> {500, null, Values}
    end.

serve('GET', <<"/set">>, [], Values) ->
    {200, [Value || {<<"/set/", _/binary>>, Value} <- maps:to_list(Values)], Values};
serve('GET', Key, [], Values) when is_map_key(Key, Values) -> {200, map_get(Key, Values), Values};
serve('GET', _, [], Values) -> {404, null, Values};
serve('PUT', Key, [Value], Values) -> store(Key, Value, Values);
serve('POST', Key, [From, To], Values) when map_get(Key, Values) =:= From -> store(Key, To, Values);
serve('POST', Key, [_, _], Values) -> {409, maps:get(Key, Values, null), Values};
serve(_, _, _, Values) -> {400, null, Values}.

loop(Values) ->
    receive
        {Client, Method, Key, Numbers} ->
            {Status, Answer, Next} = serve(Method, Key, Numbers, Values),
            Client ! {Status, io_lib:format("~w", [Answer])},
            loop(Next)
    end.

accept(Listener) ->
    Accepted = gen_tcp:accept(Listener),
    spawn(fun() -> accept(Listener) end),
    catch converse(element(2, Accepted)).

converse(Socket) ->
    {ok, {http_request, Method, {abs_path, Key}, _}} = gen_tcp:recv(Socket, 0),
    Words = string:lexemes(read_body(Socket, 0), "{}\":,fromt"),
    store ! {self(), Method, Key, [binary_to_integer(Word) || Word <- Words]},
    {Status, Text} = receive Answer -> Answer end,
    Head = io_lib:format("HTTP/1.1 ~w \r\nContent-Length: ~w\r\n\r\n", [Status, iolist_size(Text)]),
    ok = gen_tcp:send(Socket, [Head, Text]),
    converse(Socket).

read_body(Socket, Size) ->
    case gen_tcp:recv(Socket, 0) of
        {ok, {http_header, _, 'Content-Length', _, Text}} -> read_body(Socket, binary_to_integer(Text));
        {ok, {http_header, _, _, _, _}} -> read_body(Socket, Size);
        {ok, http_eoh} when Size =:= 0 -> <<>>;
        {ok, http_eoh} ->
            ok = inet:setopts(Socket, [{packet, raw}]),
            {ok, Body} = gen_tcp:recv(Socket, Size),
            ok = inet:setopts(Socket, [{packet, http_bin}]),
            Body
    end.
