#include "shop/invoice_api.h"

#include <fmt/format.h>

#include "protocol/address.h"
#include "shop/qr_code.h"
#include "shop/queries.h"
#include "shop/requests.h"

namespace zef::shop {

using codec::Json;
using rest::problem;
using rest::Response;

namespace {

constexpr std::size_t verifications_max = 1024;

std::unexpected<Problem> account_lost(const protocol::Uid& account, Custody custody) {
  return problem(409, "AccountLost", loss_message({{account, custody}}));
}

Json incoming_json(const IncomingPayment& payment) {
  Json json{{"id", payment.id},
            {"account", payment.account},
            {"from", payment.sender},
            {"sequence_number", payment.sequence_number},
            {"amount", std::to_string(payment.amount.value())},
            {"refunded", std::to_string(payment.excess_sent.value())},
            {"memo", payment.memo},
            {"received_at", payment.received_at}};
  if (!payment.payment_id.empty()) json["payment_id"] = payment.payment_id;
  return json;
}

}  // namespace

std::expected<void, Problem> InvoiceApi::check_payable(const protocol::Uid& account) const {
  const auto custody = accounts_.custody(account);
  if (!custody) return not_served(account);
  if (is_lost(*custody)) return account_lost(account, *custody);
  return {};
}

net::Page InvoiceApi::page_of(Json json) const {
  file_.currency().add_displays(json);
  return rest::json_page(json);
}

Json InvoiceApi::present(const Invoice& invoice) const {
  Json json = json_of(invoice, checkout_);
  if (!check_payable(invoice.account)) json["link"] = nullptr;
  return json;
}

Task<> InvoiceApi::settle(protocol::Uid account, Change change, rest::Reply reply) {
  if (!accounts_.custody(account)) co_return reply.send(details_of(change()));  // the operator has retired the account
  if (verifying_ >= verifications_max)
    co_return reply.send(problem(503, "Overloaded", "too many changes of invoices are in progress: retry shortly", 2));
  ++verifying_;
  const auto custody = co_await accounts_.verify(account);
  --verifying_;
  if (!custody)
    co_return reply.send(problem(503, "NoAnswer",
                                 fmt::format("cannot check the owner and the refunds of account {}, so the invoice is "
                                             "unchanged: {}",
                                             account.text(), custody.error().message),
                                 2));
  reply.send(is_lost(*custody) ? Response(account_lost(account, *custody)) : details_of(change()));
}

Response InvoiceApi::details_of(const Result<Invoice>& invoice) {
  if (!invoice) return problem_of(invoice.error());
  const Paging newest;
  ZEF_TRY_ASSIGN(const auto& payments, or_problem(file_.payments_of(*invoice, newest)));
  ZEF_TRY_ASSIGN(const auto& refunds, or_problem(file_.refunds_of(*invoice)));
  Json json = present(*invoice);
  json["payments"] = Json::array();
  for (const IncomingPayment& payment : payments) json["payments"].push_back(incoming_json(payment));
  json["refunds"] = Json::array();
  for (std::size_t i = 0; i < refunds.size() && i < newest.limit; ++i)
    json["refunds"].push_back({{"sequence_number", std::to_string(refunds[i].sequence_number)},
                               {"to", refunds[i].recipient},
                               {"amount", std::to_string(refunds[i].amount.value())}});
  return page_of(std::move(json));
}

void InvoiceApi::create(const rest::Request& request, rest::Reply reply) {
  const auto wanted = invoice_in(request, session_.network.id, file_.currency(), session_.loop.wall_now());
  if (!wanted) return reply.send(std::unexpected(wanted.error()));
  const protocol::Uid& account = wanted->invoice.account;
  if (!accounts_.custody(account))
    if (const auto added = accounts_.add_found(account); !added) return reply.send(problem_of(added.error()));
  if (const auto payable = check_payable(account); !payable) return reply.send(std::unexpected(payable.error()));
  Change add = [this, wanted = *wanted] {
    return file_.add_invoice(wanted.invoice, wanted.count_earlier, session_.loop.wall_now());
  };
  if (!wanted->count_earlier) return reply.send(details_of(add()));
  const auto earlier = file_.earlier_payments(wanted->invoice);
  if (!earlier) return reply.send(problem_of(earlier.error()));
  if (earlier->empty()) return reply.send(details_of(add()));
  scope_.spawn(settle(account, std::move(add), std::move(reply)));
}

Response InvoiceApi::deposit_address(const rest::Request& request, bool may_serve) {
  ZEF_TRY_ASSIGN(const auto& payee, depositor_in(request, session_.network.id));
  if (may_serve && !accounts_.custody(payee.account)) ZEF_TRY(or_problem(accounts_.add_found(payee.account)));
  ZEF_TRY(check_payable(payee.account));
  return rest::json_page({{"address", protocol::format_address(session_.network.id, payee)},
                          {"account", payee.account.text()},
                          {"customer", std::to_string(payee.customer.value())}});
}

Response InvoiceApi::list(const rest::Request& request) {
  ZEF_TRY_ASSIGN(const Paging page, paging_in(request));
  std::optional<InvoiceStatus> status;
  if (const auto given = request.parameters.find("status"); given != request.parameters.end()) {
    status = parse_invoice_status(given->second);
    if (!status)
      return rest::bad_request(fmt::format("status is '{}': give open, settled, expired or cancelled", given->second));
  }
  ZEF_TRY_ASSIGN(const TimeRange created, range_in(request));
  ZEF_TRY_ASSIGN(const auto& invoices, or_problem(file_.invoices(status, page, created)));
  Json items = Json::array();
  for (const Invoice& invoice : invoices) items.push_back(present(invoice));
  return page_of(list_json("invoices", std::move(items), page, invoices.empty() ? 0 : invoices.back().number));
}

Response InvoiceApi::get(const rest::Request& request) { return details_of(file_.invoice(request.argument)); }

Response InvoiceApi::qr_code(const rest::Request& request) {
  ZEF_TRY_ASSIGN(const auto& invoice, or_problem(file_.invoice(request.argument)));
  if (!invoice.is_payable())
    return problem(409, "Conflict",
                   fmt::format("invoice '{}' is {}, so it has no payment link", invoice.reference,
                               invoice.status == InvoiceStatus::open ? "refunded or late" : name_of(invoice.status)));
  ZEF_TRY(check_payable(invoice.account));
  auto image = qr_code_svg(payment_link(invoice, checkout_));
  if (!image) return problem(422, "Invalid", image.error().message);
  return net::Page{.content_type = "image/svg+xml", .body = std::move(*image)};
}

Response InvoiceApi::cancel(const rest::Request& request) { return details_of(file_.cancel(request.argument)); }

void InvoiceApi::accept(const rest::Request& request, rest::Reply reply) {
  const auto invoice = file_.invoice(request.argument);
  if (!invoice || invoice->settled()) return reply.send(details_of(invoice));
  Change change = [this, reference = request.argument] { return file_.accept(reference, session_.loop.wall_now()); };
  scope_.spawn(settle(invoice->account, std::move(change), std::move(reply)));
}

void InvoiceApi::assign(const rest::Request& request, rest::Reply reply) {
  const auto assignment = assignment_in(request);
  if (!assignment) return reply.send(std::unexpected(assignment.error()));
  const auto invoice = file_.invoice(request.argument);
  if (!invoice) return reply.send(problem_of(invoice.error()));
  Change change = [this, reference = request.argument, wanted = *assignment]() -> Result<Invoice> {
    if (!wanted.unrelated_refund.empty()) ZEF_TRY(file_.mark_unrelated(wanted.unrelated_refund));
    return file_.assign(reference, wanted.payment, session_.loop.wall_now());
  };
  scope_.spawn(settle(invoice->account, std::move(change), std::move(reply)));
}

Response InvoiceApi::unmatched(const rest::Request& request) {
  ZEF_TRY_ASSIGN(const Paging page, paging_in(request));
  ZEF_TRY_ASSIGN(const auto& payments, or_problem(file_.unmatched(page)));
  Json items = Json::array();
  for (const IncomingPayment& payment : payments) {
    ZEF_TRY_ASSIGN(const auto& similar, or_problem(file_.similar_invoice(payment)));
    items.push_back(incoming_json(payment));
    items.back()["similar_invoice"] = similar ? Json(*similar) : Json(nullptr);
  }
  return page_of(list_json("payments", std::move(items), page, payments.empty() ? 0 : payments.back().number));
}

}  // namespace zef::shop
