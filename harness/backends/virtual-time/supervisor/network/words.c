/*
 * Reduces a message to its words, so that requests of one kind look the same whatever their numbers
 * and IDs. This knows no protocol. A message without words, such as an encrypted one, is described
 * by its size. Words are ASCII, as those of protocols are: text in other scripts is only data.
 */
#include "network/network.h"
#include <ctype.h>

#define MAX_READ 8192
#define MIN_WORD 3
/* A SHA-1, by which Redis names a script. Other words with digits differ from call to call. */
#define DIGEST_LENGTH 40
#define SHOWN_OF_DIGEST 6
/* Longer text ends with a hash of all its words. */
#define MAX_SHOWN 96
#define SEEN_BITS 4096

/* Returns the length of the character of UTF-8 that begins here, or 0 for ASCII and for no text. */
static size_t measure_character(const uint8_t *data, size_t size) {
  if (data[0] < 0xc2 || data[0] > 0xf4) return 0;
  size_t length = 2 + (data[0] >= 0xe0) + (data[0] >= 0xf0);
  for (size_t i = 1; i < length; i++)
    if (i == size || data[i] >> 6 != 2) return 0;
  return length;
}

/*
 * A record of TLS, or bytes of which too many are not ASCII to be text or small integers. Of random
 * such bytes, one in six belongs to a character of UTF-8. In a text, all but its framing do.
 */
static bool looks_encrypted(const uint8_t *data, size_t size) {
  if (size >= 5 && data[0] >= 20 && data[0] <= 23 && data[1] == 3 && data[2] <= 4) return true;
  size_t high = 0, in_characters = 0, longest = 0, letters = 0;
  for (size_t i = 0; i < size; i++) {
    high += data[i] >= 0x80;
    in_characters += measure_character(data + i, size - i);
    letters = isalpha(data[i]) ? letters + 1 : 0;
    longest = later(longest, letters);
  }
  return 10 * high > 3 * size && 4 * in_characters < 3 * high && longest < 10;
}

/* Keeps the three highest bits, because the size of one kind of message varies a little. */
static size_t round_size(size_t size) {
  size_t unit = 1;
  while (size / unit >= 8) unit *= 2;
  return size / unit * unit;
}

static bool is_word_part(uint8_t byte) { return isalnum(byte) || byte == '_' || byte == '-'; }

/* Returns how many bytes of a run of word characters belong to the kind of the message. */
static size_t measure_word(const uint8_t *word, size_t length) {
  size_t digits = 0, hexadecimal = 0;
  for (size_t i = 0; i < length; i++) {
    digits += isdigit(word[i]) != 0;
    hexadecimal += isxdigit(word[i]) != 0;
  }
  if (length == DIGEST_LENGTH && hexadecimal == length) return SHOWN_OF_DIGEST;
  return digits == 0 && length >= MIN_WORD ? length : 0;
}

typedef struct {
  Words *words;
  size_t length;
  bool is_cut;
  uint64_t hash;
  uint8_t seen[SEEN_BITS / 8];
} Writer;

/* A word counts once, so that a batch of two rows is of the same kind as a batch of three. */
static void add_word(Writer *writer, const uint8_t *word, size_t length) {
  size_t bit = hash(1, word, length) % SEEN_BITS;
  if (writer->seen[bit / 8] >> bit % 8 & 1) return;
  writer->seen[bit / 8] |= 1 << bit % 8;
  writer->hash = hash(writer->hash, word, length);
  writer->words->count++;
  writer->is_cut |= writer->length + 1 + length > MAX_SHOWN;
  if (writer->is_cut) return;
  writer->length += sprintf(writer->words->text + writer->length, "%s%.*s",
                            writer->length > 0 ? " " : "", (int)length, word);
}

/* A message may begin with the length of its rest, lowest byte first, as those of MySQL do. */
static size_t measure_header(const uint8_t *data, size_t size) {
  uint32_t length = 0;
  if (size > sizeof length) memcpy(&length, data, sizeof length);
  return length == size - sizeof length ? sizeof length : 0;
}

Words find_words(const char *bytes, size_t whole_size) {
  const uint8_t *data = (const uint8_t *)bytes;
  size_t size = earlier(whole_size, MAX_READ);
  Words words = {0};
  Writer writer = {.words = &words};
  size_t start = looks_encrypted(data, size) ? size : measure_header(data, whole_size);
  for (size_t at = start, end; at < size; at = end) {
    for (end = at; end < size && is_word_part(data[end]);) end++;
    size_t length = measure_word(data + at, end - at);
    if (length > 0) add_word(&writer, data + at, length);
    /* Two zeros begin a length of 32 bits, whose last byte may look like a letter. */
    if (end == at) end += at + 1 < size && !data[at] && !data[at + 1] ? 4 : 1;
  }
  if (writer.is_cut) sprintf(words.text + writer.length, " #%04lx", writer.hash >> 24 & 0xffff);
  if (words.count == 0) sprintf(words.text, "about %zu bytes", round_size(whole_size));
  return words;
}
