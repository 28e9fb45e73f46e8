/* Tells schism what the nodes send to each other, for the reports. Nothing here changes a run. */
#include "network/network.h"

static bool captures_packets;

SERVE(capture_packets) { captures_packets = true; }

void capture_packet(CapturedPacket packet) {
  if (!captures_packets) return;
  SEND(packet, .connection = packet.connection, .is_from_opener = packet.is_from_opener,
       .from = packet.from.node - nodes, .from_port = packet.from.port,
       .to = packet.to.node - nodes, .to_port = packet.to.port, .sent_at = packet.sent_at,
       .loss = packet.loss ?: "", .bytes = packet.bytes);
}
