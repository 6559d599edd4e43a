// Stream: lines from standard input or a file, and to standard output or a file.
#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>

#include "base/charset.hpp"
#include "base/utf8.hpp"
#include "connectors/stream/line_reader.hpp"
#include "rt/lane.hpp"
#include "rt/standard_streams.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/forwarding.hpp"
#include "spi/option_sides.hpp"
#include "spi/traits.hpp"

namespace drom {
namespace {

using stream::LineReader;
using Input = LineReader::Input;

// Blocks. A closed pipe is an error instead of a signal.
Result<void> write_to(const std::string& kind, const std::string& path, std::string_view bytes) {
  if (kind != "file") {
    const int code = write_standard_stream(kind == "err" ? STDERR_FILENO : STDOUT_FILENO, bytes);
    return code == 0 ? Result<void>() : file::io_error(code, "write", "stream:" + kind);
  }
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::error_code ignored;  // open() reports it
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  const file::Fd fd(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC, 0666));
  if (!fd) return file::io_error(errno, "write", path);
  ::fcntl(fd.get(), F_SETFL, O_APPEND);  // only opening a named pipe must not block
  return file::write_all(fd.get(), bytes, path);
}

// A stream without a reader refuses every message, so none is at fault.
Error as_outage_if_closed(Error error) {
  if (error.type != "EPIPE" && error.type != "EBADF") return error;
  error.kind = ErrorKind::not_connected;
  error.hint = "the stream is closed, or its reader has ended";
  return error;
}

// All endpoints write on one thread, so their lines do not mix.
struct Lanes {
  explicit Lanes(boost::asio::io_context& io)
      : reading(io, "stream-in"), writing(io, "stream-out") {}
  Lane reading, writing;
};

class StreamProducer final : public Producer {
 public:
  StreamProducer(Config config, Lane& lane) : config_(std::move(config)), lane_(lane) {}

  bool defers_in_transaction() const override { return config_.text("kind") == "file"; }
  async<> run(Batch& batch, Scope& scope) override {
    const milliseconds delay = config_.duration("delay");
    for (Exchange& exchange : batch) {
      if (delay > milliseconds(0)) co_await scope.clock.sleep(delay);
      auto work = [this, &exchange] { return write(exchange.message.body); };
      Result<void> written = co_await lane_.call(std::move(work));
      if (!written) exchange.fail(as_outage_if_closed(std::move(written.error())));
    }
  }

 private:
  Result<void> write(const Value& body) const {
    if (body.is_null()) return {};
    const std::string& kind = config_.text("kind");
    const std::string& path = config_.text("fileName");
    if (body.is_bytes() && !body.is_readable()) return write_to(kind, path, body.raw());
    const Result<std::string> bytes = encode_text(
        body.to_text() + (config_.flag("appendNewLine") ? "\n" : ""), config_.text("encoding"));
    return bytes ? write_to(kind, path, *bytes) : bytes.error();
  }

  Config config_;
  Lane& lane_;
};

class StreamConsumer final : public Consumer {
 public:
  StreamConsumer(Config config, Lanes& lanes, Clock& clock)
      : config_(std::move(config)),
        rules_{.path = config_.text("fileName"),
               .follow = config_.flag("scanStream"),
               .lines = config_.flag("readLine"),
               .line_bytes_max = static_cast<size_t>(config_.integer("maxLineSize"))},
        group_(static_cast<size_t>(config_.integer("groupLines"))),
        reader_(rules_),
        lanes_(lanes),
        alarm_(clock.make_alarm()) {}

  async<Result<void>> open() override {
    stopped_ = false;
    co_return Result<void>();
  }

  async<Result<Batch>> poll(size_t) override {
    if (!current_ && !stopped_) {
      co_await prompt();
      Result<void> filled = co_await fill();
      if (!filled) co_return std::move(filled.error());
      if (ready()) current_ = take();
    }
    if (!current_ || stopped_) co_return Batch();
    Exchange exchange;
    exchange.message.headers.append("CamelStreamIndex", index_);
    exchange.message.headers.append("CamelStreamComplete",
                                    input_ == Input::ended && lines_.empty());
    if (*current_)
      exchange.message.body = **current_;
    else
      exchange.fail(current_->error());
    co_return batch_of_one(std::move(exchange));
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    if (!receipts.empty() && receipts.front().outcome != Outcome::released) {
      current_.reset();
      ++index_;
    }
    co_return Result<void>();
  }
  void stop() override {
    stopped_ = true;
    alarm_->ring();
  }
  async<> close() override { co_return; }

 private:
  size_t wanted() const { return std::max<size_t>(group_, 1); }
  bool ready() const { return lines_.size() >= (input_ == Input::ended ? 1 : wanted()); }

  // Reads ahead, as far as possible without waiting, to know whether a message is the last.
  async<Result<void>> fill() {
    if (input_ != Input::more && !ready() && !stopped_) {
      const milliseconds pause =
          input_ == Input::ended ? milliseconds::max()
                                 : std::max(config_.duration("scanStreamDelay"), milliseconds(1));
      co_await alarm_->wait(pause);
    }
    while (input_ != Input::ended && lines_.size() <= wanted() && !stopped_) {
      auto work = [this] { return reader_.read(); };
      Result<LineReader::Read> read = co_await lanes_.reading.call(std::move(work));
      if (!read) co_return std::move(read.error());
      for (Result<std::string>& line : read->lines) lines_.push_back(decoded(std::move(line)));
      input_ = read->input;
      if (input_ == Input::idle) break;
    }
    co_return Result<void>();
  }

  Result<std::string> decoded(Result<std::string> line) {
    ++number_;
    if (line && rules_.lines) {
      marked_ = marked_ || (number_ == 1 && line->starts_with(kByteOrderMark));
      line = decode_text(*line, marked_ ? "UTF-8" : config_.text("encoding"));
      if (!line || line->contains('\0'))
        line = Error(ErrorKind::data,
                     line ? "it has a NUL byte"
                          : "it is not " + (marked_ ? "UTF-8" : config_.text("encoding")),
                     "set encoding; for UTF-16 and binary data use readLine=false");
    }
    if (!line) line.error().what.insert(0, "line " + std::to_string(number_) + " of the stream: ");
    return line;
  }

  // A bad line is a message of its own, so that it takes no good ones with it.
  Result<Value> take() {
    if (!lines_.front()) {
      Error error = std::move(lines_.front().error());
      lines_.pop_front();
      return error;
    }
    std::string text;
    for (size_t i = 0; i < wanted() && !lines_.empty() && lines_.front(); ++i) {
      text.append(*lines_.front()).append(group_ > 0 ? "\n" : "");
      lines_.pop_front();
    }
    if (rules_.lines) return Value(std::move(text));
    return Value(Bytes::received(Bytes(std::move(text))));
  }

  async<> prompt() {
    if (!config_.has("promptMessage") || input_ == Input::ended || prompted_ == index_) co_return;
    prompted_ = index_;
    const milliseconds delay = config_.duration(index_ == 0 ? "initialPromptDelay" : "promptDelay");
    co_await alarm_->wait(delay);
    auto work = [this] { return write_to("out", "", config_.text("promptMessage")); };
    // Input can be read without its prompt.
    (void)co_await lanes_.writing.call(std::move(work));
  }

  Config config_;
  stream::ReadRules rules_;
  size_t group_;
  LineReader reader_;
  Lanes& lanes_;
  std::unique_ptr<Alarm> alarm_;
  stream::Lines lines_;
  bool marked_ = false;                   // as UTF-8, by a byte order mark
  std::optional<Result<Value>> current_;  // until it is settled
  Input input_ = Input::more;
  int64_t index_ = 0, prompted_ = -1, number_ = 0;
  bool stopped_ = false;
};

ConfigSpec stream_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "stream";
  spec.title = "Stream";
  spec.doc =
      "Reads lines from standard input or a file, or writes bodies to standard output, standard error or the end of a file. The position is not stored: a new process reads a file from its beginning.";
  spec.syntax = "stream:kind";
  spec.consumes = spec.produces = true;
  spec.options = {
      {.name = "kind",
       .type = enumeration,
       .doc = "Which stream.",
       .example = "out",
       .values = {"in", "out", "err", "file"},
       .required = true,
       .path = true},
      {.name = "fileName",
       .doc = "The file of the kind file.",
       .example = "server.log",
       .side = OptionSide::both},
      {.name = "encoding",
       .doc = "Character set of the lines.",
       .fallback = "utf-8",
       .side = OptionSide::both},
      {.name = "readLine",
       .type = boolean,
       .doc = "False makes all input one message, as bytes.",
       .fallback = "true",
       .side = OptionSide::source},
      {.name = "groupLines",
       .type = integer,
       .doc = "This many lines make a message, with their line ends.",
       .fallback = "0",
       .minimum = 0,
       .maximum = 100'000,
       .side = OptionSide::source},
      {.name = "maxLineSize",
       .type = size,
       .doc = "A longer line fails with kind data.",
       .fallback = "10MB",
       .minimum = 1,
       .side = OptionSide::source},
      {.name = "scanStream",
       .type = boolean,
       .doc = "Whether to wait for the file and follow it, also when it is rotated.",
       .fallback = "false",
       .side = OptionSide::source},
      {.name = "scanStreamDelay",
       .type = duration,
       .doc = "Pause when there is no input.",
       .fallback = "20",
       .minimum = 0,
       .maximum = INT32_MAX,
       .side = OptionSide::source},
      {.name = "promptMessage",
       .doc = "Written to standard output before each message is read.",
       .example = "Name:",
       .side = OptionSide::source},
      {.name = "initialPromptDelay",
       .type = duration,
       .doc = "Pause before the first prompt.",
       .fallback = "2000",
       .minimum = 0,
       .maximum = INT32_MAX,
       .side = OptionSide::source},
      {.name = "promptDelay",
       .type = duration,
       .doc = "Pause before the other prompts.",
       .fallback = "0",
       .minimum = 0,
       .maximum = INT32_MAX,
       .side = OptionSide::source},
      {.name = "appendNewLine",
       .type = boolean,
       .doc = "Whether a line end follows each text; binary data gets none.",
       .fallback = "true",
       .side = OptionSide::target},
      {.name = "delay",
       .type = duration,
       .doc = "Pause before each write.",
       .fallback = "0",
       .minimum = 0,
       .maximum = INT32_MAX,
       .side = OptionSide::target},
      for_both(inert_option("retry", boolean, "scanStream always opens a replaced file")),
      for_both(inert_option("fileWatcher", boolean, "scanStream always opens a replaced file")),
      for_both(inert_option("closeOnDone", boolean, "the file is closed after each write")),
      for_both(inert_option("autoCloseCount", integer, "the file is closed after each write")),
  };
  spec.foreign = {{"httpUrl", "use http with disableStreamCache=true"},
                  {"groupStrategy", "write a setBody step"}};
  spec.example =
      "- from:\n"
      "    uri: stream:in\n"
      "    steps:\n"
      "      - to: stream:out\n";
  return spec;
}

Result<void> check(const Config& config) {
  if ((config.text("kind") == "file") == config.text("fileName").empty())
    return Error(ErrorKind::config, "the kind file and the option fileName need each other",
                 "write stream:file?fileName=NAME");
  if (config.is_data("fileName"))
    return Error(ErrorKind::config, "a computed URI would let a message choose any file",
                 "use file:FOLDER?fileExist=Append&fileName=...");
  const Result<std::string> line_end = encode_text("\n", config.text("encoding"));
  if (!line_end || *line_end != "\n")
    return Error(ErrorKind::config,
                 "the encoding '" + config.text("encoding") +
                     "' is unknown, or its line end is not that of ASCII",
                 "write utf-8 or iso-8859-1; file: reads and writes UTF-16");
  if (!config.flag("readLine") && (config.flag("scanStream") || config.integer("groupLines") > 0))
    return Error(ErrorKind::config, "scanStream and groupLines need lines",
                 "leave readLine=false out");
  return {};
}

// What a route prints is a log, and keeps no message.
class Terminal final : public ForwardingEndpoint {
 public:
  using ForwardingEndpoint::ForwardingEndpoint;
  EndpointTraits traits() const override {
    return {.semantics = DeliverySemantics{.keeps_sends = false}};
  }
};

Result<std::unique_ptr<Endpoint>> make_stream(const Config& config, BuildContext& context) {
  if (const Result<void> checked = check(config); !checked) return checked.error();
  const std::string& kind = config.text("kind");
  Lanes& lanes = context.shared<Lanes>([&] { return std::make_shared<Lanes>(context.io()); });
  EndpointParts parts{.uri = "stream:" + kind + (kind == "file" ? "?fileName=" : "") +
                             config.text("fileName")};
  if (kind == "in" || kind == "file")
    parts.consumer = [config, &lanes, &context] {
      return std::make_unique<StreamConsumer>(config, lanes, context.clock());
    };
  if (kind != "in")
    parts.producer = [config, &lanes] {
      return std::make_unique<StreamProducer>(config, lanes.writing);
    };
  std::unique_ptr<Endpoint> out = endpoint_of(std::move(parts));
  if (kind != "file") out = std::make_unique<Terminal>(std::move(out));
  return out;
}

}  // namespace

void register_stream_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "stream", .spec = stream_spec, .make = make_stream});
}

}  // namespace drom
