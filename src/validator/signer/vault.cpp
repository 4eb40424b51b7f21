#include "signer/vault.h"

#include <fmt/core.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "codec/bcs.h"
#include "net/asio_transport.h"
#include "net/frame_parser.h"
#include "net/rpc.h"
#include "net/rpc_frame.h"
#include "signer/allowed.h"
#include "signer/sandbox.h"

namespace zef::signer {
namespace {

using crypto::PublicKey;
using crypto::Signature;

// The first frame of the child.
struct KeyOpened {
  PublicKey key;
  std::uint32_t trouble = 0;  // 0: none; else one more than the ErrorKind
  std::string message;        // of the error
  static constexpr auto fields = codec::fields<&KeyOpened::key, &KeyOpened::trouble, &KeyOpened::message>;
};

// ---- in the child

constexpr std::size_t id_bytes = net::request_id_bytes;
constexpr std::size_t request_bytes_max = id_bytes + message_bytes_max;

// The sandbox forbids allocation, so all buffers have a fixed size.
[[noreturn]] void sign_for_ever(int socket, const Allowed& allowed, const crypto::SigningKey& key) {
  std::array<std::uint8_t, 4 * (net::frame_header_bytes + request_bytes_max)> in{};
  std::array<std::uint8_t, net::frame_header_bytes + id_bytes + Signature::size> out{};
  std::size_t held = 0;
  for (;;) {
    const ssize_t got = ::read(socket, in.data() + held, in.size() - held);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) ::_exit(0);  // the parent has ended
    held += static_cast<std::size_t>(got);
    std::size_t at = 0;
    while (held - at >= net::frame_header_bytes) {
      std::uint32_t length = 0;
      std::memcpy(&length, in.data() + at, sizeof length);
      if (length < id_bytes || length > request_bytes_max) ::_exit(1);
      if (held - at - net::frame_header_bytes < length) break;
      const ByteView request = ByteView(in).subspan(at + net::frame_header_bytes, length);
      at += net::frame_header_bytes + length;

      std::uint32_t answer = id_bytes;
      std::ranges::copy(request.first(id_bytes), out.begin() + net::frame_header_bytes);
      if (allowed.contains(request.subspan(id_bytes))) {
        const Signature signature = key.sign(request.subspan(id_bytes));
        std::ranges::copy(signature.bytes, out.begin() + net::frame_header_bytes + id_bytes);
        answer += Signature::size;
      }
      std::memcpy(out.data(), &answer, sizeof answer);
      for (std::size_t sent = 0; sent < net::frame_header_bytes + answer;) {
        const ssize_t wrote = ::write(socket, out.data() + sent, net::frame_header_bytes + answer - sent);
        if (wrote < 0 && errno != EINTR) ::_exit(0);
        if (wrote > 0) sent += static_cast<std::size_t>(wrote);
      }
    }
    std::memmove(in.data(), in.data() + at, held - at);
    held -= at;
  }
}

[[noreturn]] void run_child(const files::Descriptor& socket, pid_t parent, const protocol::NetworkId& network,
                            const Vault::Open& open) {
  const auto give_up = [&](const Error& why) {
    const KeyOpened error{.trouble = 1 + static_cast<std::uint32_t>(why.kind), .message = why.message};
    Bytes frame;
    net::append_frame(frame, codec::encode(error));
    (void)files::write_all(socket, frame);
    ::_exit(1);
  };
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(0);
  // Locks on memory are not inherited, nor is it certain that this one may have any.
  if (const auto hidden = crypto::protect_process(); !hidden) give_up(hidden.error());
  const auto key = open();
  if (!key) give_up(key.error());
  // Workers still need signatures while the parent shuts down, even if the signal reached both processes.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_IGN);
  const Allowed allowed(network);
  Bytes opened;  // made now: afterwards there may be no memory for it
  net::append_frame(opened, codec::encode(KeyOpened{.key = key->public_key(), .trouble = 0}));
  // The terminal, the log and whatever the parent had open: only this socket stays.
  const auto kept = static_cast<unsigned>(socket.get());
  if ((kept > 0 && ::close_range(0, kept - 1, 0) != 0) || ::close_range(kept + 1, ~0U, 0) != 0)
    give_up({ErrorKind::io, fmt::format("cannot close inherited file descriptors: {}", std::strerror(errno))});
  if (const auto bound = allow_only(socket.get()); !bound) give_up(bound.error());
  if (!files::write_all(socket, opened)) ::_exit(0);
  sign_for_ever(socket.get(), allowed, *key);
}

// ---- in the parent

Result<PublicKey> first_answer(const files::Descriptor& socket) {
  const auto silent = [] { return fail(ErrorKind::io, "the key process exited before it opened the key"); };
  std::array<std::uint8_t, net::frame_header_bytes> header{};
  if (files::read_up_to(socket, header) != header.size()) return silent();
  std::uint32_t length = 0;
  std::memcpy(&length, header.data(), sizeof length);
  Bytes body(std::min<std::size_t>(length, 1U << 16));
  if (files::read_up_to(socket, body) != body.size()) return silent();
  auto opened = codec::decode<KeyOpened>(body);
  if (!opened) return silent();
  if (opened->trouble != 0) return fail(static_cast<ErrorKind>(opened->trouble - 1), opened->message);
  return opened->key;
}

}  // namespace

Vault::~Vault() {
  connection_.reset();
  ::kill(child_, SIGKILL);
  while (::waitpid(child_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

Result<std::unique_ptr<Vault>> Vault::start(const protocol::NetworkId& network, const Open& open) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(ErrorKind::io, fmt::format("cannot create a socket pair: {}", std::strerror(errno)));
  files::Descriptor ours(ends[0]);
  files::Descriptor its(ends[1]);
  const pid_t self = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return fail(ErrorKind::io, fmt::format("cannot start the key process: {}", std::strerror(errno)));
  if (child == 0) {
    ours = files::Descriptor();
    run_child(its, self, network, open);
  }
  its = files::Descriptor();
  std::unique_ptr<Vault> vault(new Vault(child, std::move(ours)));
  ZEF_TRY_SET(vault->key_, first_answer(vault->socket_));
  return vault;
}

void Vault::serve(net::Loop& loop, std::move_only_function<void()> on_gone) {
  connection_ = net::adopt_socket(loop, socket_.release(), "the key process");
  net::Connection::Handlers handlers;
  handlers.on_frame = [this](ByteView frame) { on_frame(frame); };
  handlers.on_closed = [on_gone = std::move(on_gone)](const Error&) mutable { on_gone(); };
  connection_->start(std::move(handlers));
}

void Vault::request(ByteView message, Signed then) const {
  ZEF_CHECK(connection_);
  const std::uint64_t id = ++last_id_;
  waiting_.emplace(id, std::move(then));
  net::write_rpc_frame(scratch_, id, message);
  connection_->send(scratch_);
}

void Vault::on_frame(ByteView frame) {
  const auto answer = net::read_rpc_frame(frame);
  ZEF_CHECK(answer);
  auto call = waiting_.extract(answer->request_id);
  ZEF_CHECK(!call.empty());
  const auto signature = Signature::from(answer->body);
  if (signature) return call.mapped()(*signature);
  call.mapped()(fail(ErrorKind::refused, "the message is neither a batch root nor a public head of this network"));
}

}  // namespace zef::signer
