// Finds the payment that a reference names. A transfer carries a tag (client/tags.h) derived from its reference, and the
// wallet's file indexes the tags of all certified requests:
//
//   tag = the first 8 bytes of SHA-256("zefchain-reference-1", network id, BCS of the account, reference)
//
// A transfer of the whole balance has the tag's last bit inverted, because no amount shows later that it was everything.
// Both forms count as the reference's tag. A search also finds the reference with or without one leading slash, and with
// composed or decomposed accents. The file also records the references that it has paid or found. That adds what no tag
// shows, such as untagged transfers of earlier releases.
//
// Use it on the executor's thread.
#pragma once

#include "wallet/accounts.h"

namespace zef::wallet {

// The payment that a reference names.
struct ReferencedPayment {
  Request request;
  bool done = false;      // whether a quorum has executed it
  bool is_final = false;  // whether it is certified; otherwise another request may still take its sequence number
  // The whole request, if it contains other payments too. `request` then has only this payment and its tag.
  std::shared_ptr<const Request> batch{};

  [[nodiscard]] const Request& whole() const { return batch ? *batch : request; }
  [[nodiscard]] PaymentId id() const;  // of the first payment of `request`
};

[[nodiscard]] Payment reference_tag(const NetworkId& network, const Uid& account, const std::string& reference);
[[nodiscard]] Payment tag_of_everything(Payment tag);
// Returns whether the request has paid everything under this reference.
[[nodiscard]] bool is_tagged_as_everything(const NetworkId& network, const Request& request,
                                           const std::string& reference);
// Returns the ID of the first payment that the request makes under the reference. Use it for the request of a Paid or an
// AlreadyPaid, which may be a batch.
[[nodiscard]] PaymentId referenced_id(const NetworkId& network, const Request& request, const std::string& reference);
// Returns the message for a reference that `other`, a different payment, has used.
[[nodiscard]] std::string reference_conflict(const std::string& reference, const Uid& from,
                                             const ReferencedPayment& other);

// What a caller is about to pay under its references: one payment for each, or all of them under a single one.
struct WantedPayments {
  std::span<const Payment> payments{};
  std::optional<PublicKey> key{};  // as in PaymentRequest
};

class References {
 public:
  References(WalletFile& file, Drivers& drivers) : file_(file), drivers_(drivers) {}

  // Returns the payment that the file has recorded under exactly this reference, from any account. Empty if there is
  // none, or if another request took its sequence number.
  [[nodiscard]] Result<std::optional<ReferencedPayment>> find(const std::string& reference);
  // Also searches the history of `from` that the file has, and prefers that account's payment. Call Accounts::catch_up()
  // first, to include the payments of other copies.
  [[nodiscard]] Result<std::optional<ReferencedPayment>> find(const Uid& from, const std::string& reference);
  // The same for each of many references. It also finds what any other account in the file has paid under a reference
  // to one of its wanted recipients, whatever the amount or memo.
  [[nodiscard]] Result<std::vector<std::optional<ReferencedPayment>>> find_all(const Uid& from,
                                                                               std::span<const std::string> references,
                                                                               WantedPayments wanted = {});
  // Returns the number of references before the first for which find_all() has a payment.
  [[nodiscard]] Result<std::size_t> count_unused(const Uid& from, std::span<const std::string> references,
                                                 WantedPayments wanted = {});
  // Searches the executed history of `from`, fetching what the file lacks, and returns one result per reference. It
  // changes neither the wallet nor the account, and needs no unlock(). Later calls do not fetch the same part again.
  [[nodiscard]] Task<Outcome<std::vector<std::optional<ReferencedPayment>>>> peek(Uid from,
                                                                                  std::vector<std::string> references);
  // Returns whether the file has all requests of `from` below `number`, and knows no payment with one of these references.
  [[nodiscard]] Result<bool> may_sign(const Uid& from, const std::vector<std::string>& references,
                                      SequenceNumber number);

 private:
  // The tags that peek() has fetched. With those in the file, they are all below `next`.
  struct FetchedTags {
    SequenceNumber next;
    std::map<Bytes, SequenceNumber> numbers;

    void add(const std::vector<Request>& page);
  };
  class Lookup;

  WalletFile& file_;
  Drivers& drivers_;
  std::map<Uid, FetchedTags> fetched_;
};

}  // namespace zef::wallet
