/* Tells schism what the nodes send to each other, for the reports. Nothing here changes a run. */
#include "network/network.h"

static bool captures_packets;

SERVE(capture_packets) { captures_packets = true; }

void capture_packet(CapturedPacket packet) {
  if (!captures_packets) return;
  char slices[12 * (PLACE_COUNT + 1)] = "";
  size_t size = packet.bytes.size;
  for (size_t start = 0, end, length = 0; start < size; start = end) {
    end = find_slice_end(&packet.slices, start, size);
    if (end - start < size) length += sprintf(slices + length, start ? " %zu" : "%zu", end - start);
  }
  SEND(packet, .connection = packet.connection, .is_from_opener = packet.is_from_opener,
       .from = packet.from.node - nodes, .from_port = packet.from.port,
       .to = packet.to.node - nodes, .to_port = packet.to.port, .sent_at = packet.sent_at,
       .loss = packet.loss ?: "", .slices = slices, .bytes = packet.bytes);
}
