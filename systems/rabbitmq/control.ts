/**
 * Queries a node's state. The harness looks up the leader several times a second, and `rabbitmqctl` would start an
 * Erlang VM for each query. Instead, every node loads a small Erlang module that answers a one-line query with JSON.
 */
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import type { ClusterNode } from '../../harness/index.ts'

export const QUEUE_NAME = 'queue'

const CONTROL_PORT = 5600

/** A node's view of the cluster and of its own role in each queue. */
export interface RabbitNodeState {
  /** How many nodes of the cluster this one is connected to, itself included. */
  readonly connected: number
  readonly queues: readonly {
    readonly name: string
    /** `leader`, `follower`, `none` if the node has no replica, or a transitional state. */
    readonly role: string
  }[]
}

interface Answers {
  readonly state: RabbitNodeState
  /** How many messages the queue holds, including those that clients have received and not acknowledged. */
  readonly count: number
  /** The time on the node's clock, ms since 1970. */
  readonly time: number
  /** Mirrors the queue on all nodes if it is a classic one. Version 4, which has no mirrors, refuses. */
  readonly mirror: boolean
  /** Enables all stable feature flags that all nodes support. */
  readonly features: boolean
}

/** Sends a query to a node's control module and parses the response. @throws if the node does not answer */
export const queryNode = async <Question extends keyof Answers>(
  node: ClusterNode,
  question: Question,
  signal: AbortSignal,
): Promise<Answers[Question]> => {
  const socket = connect({ ...node.endpoint(CONTROL_PORT), signal })
  socket.write(`${question}\n`)
  const answer = await text(socket)
  if (answer === '') throw new Error(`no answer to "${question}"`)
  return JSON.parse(answer) as Answers[Question]
}

/**
 * The source of the Erlang module that answers these queries on each node. Classic queues have mirrors only before
 * version 4.
 */
export const CONTROL_MODULE = `-module(schism).
-export([start/0]).

start() -> spawn(fun listen/0).

listen() ->
  Options = [binary, {packet, line}, {active, false}, {reuseaddr, true}],
  {ok, Listener} = gen_tcp:listen(${CONTROL_PORT}, Options),
  accept(Listener).

accept(Listener) ->
  case gen_tcp:accept(Listener) of
    {ok, Socket} ->
      Server = spawn(fun() -> receive start -> serve(Socket) end end),
      gen_tcp:controlling_process(Socket, Server),
      Server ! start;
    {error, _} -> timer:sleep(100)
  end,
  accept(Listener).

serve(Socket) ->
  {ok, Question} = gen_tcp:recv(Socket, 0),
  % A question about queues would hang the start of a node.
  Answer =
    try
      ready = rabbit_boot_state:get(),
      rabbit_json:encode(answer(string:trim(Question)))
    catch _:_ -> <<>> end,
  ok = gen_tcp:send(Socket, Answer),
  gen_tcp:close(Socket).

answer(<<"time">>) -> erlang:system_time(millisecond);
answer(<<"count">>) ->
  {ok, Queue} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"${QUEUE_NAME}">>)),
  case amqqueue:get_pid(Queue) of
    {_, _} = Leader ->
      {ok, Count, _} = ra:consistent_query(Leader, fun rabbit_fifo:query_messages_total/1),
      Count;
    _ ->
      [{messages, Count}] = rabbit_amqqueue:info(Queue, [messages]),
      Count
  end;
answer(<<"state">>) ->
  Queues = [#{name => element(4, amqqueue:get_name(Queue)), role => role(Queue)}
            || Queue <- rabbit_amqqueue:list()],
  #{connected => 1 + length(nodes()), queues => Queues};
answer(<<"features">>) -> ok =:= rabbit_feature_flags:enable_all();
answer(<<"mirror">>) ->
  Definition = <<"{\\"ha-mode\\":\\"all\\",\\"ha-sync-mode\\":\\"automatic\\"}">>,
  ok =:= rabbit_policy:parse_set(
    <<"/">>, <<"mirror">>, <<"^${QUEUE_NAME}$">>, Definition, 0, <<"queues">>, <<"schism">>).

role(Queue) ->
  Process = amqqueue:get_pid(Queue),
  case amqqueue:get_type(Queue) of
    rabbit_quorum_queue ->
      {Name, _} = Process,
      case ets:lookup(ra_state, Name) of [State] -> element(2, State); [] -> absent end;
    _ when node(Process) =:= node() ->
      case is_process_alive(Process) of true -> leader; false -> absent end;
    rabbit_classic_queue -> mirror_role(Queue);
    _ -> none
  end.

mirror_role(Queue) ->
  case erlang:function_exported(amqqueue, get_sync_slave_pids, 1) of
    false -> none;
    true ->
      Mirrors = [node(Process) || Process <- amqqueue:get_sync_slave_pids(Queue)],
      case lists:member(node(), Mirrors) of true -> follower; false -> unsynchronised end
  end.
`
