#include "http/environment.h"

#include <gtest/gtest.h>

#include <map>

namespace zef::http {
namespace {

Variables having(std::map<std::string, std::string> values) {
  return [values = std::move(values)](const char* name) { return values.contains(name) ? values.at(name) : ""; };
}

Proxy parsed(const std::string& text) { return proxy_for("https://a", having({{"HTTPS_PROXY", text}})).value(); }

TEST(HttpEnvironment, chooses_the_variable_by_the_scheme) {
  const Variables all = having({{"HTTPS_PROXY", "s"}, {"http_proxy", "p"}, {"ALL_PROXY", "a"}, {"SSL_CERT_FILE", "f"}});
  EXPECT_EQ(proxy_for("https://a", all)->url, "s");
  EXPECT_EQ(proxy_for("http://a", all)->url, "p");
  EXPECT_EQ(proxy_for("http://a", having({{"HTTPS_PROXY", "s"}, {"all_proxy", "a"}}))->url, "a");
  EXPECT_EQ(proxy_for("http://a", having({{"HTTP_PROXY", "p"}, {"HTTPS_PROXY", "s"}})), std::nullopt);
  EXPECT_EQ(ca_file_for("https://a", all), "f");
  EXPECT_EQ(ca_file_for("http://a", all), "");
  EXPECT_EQ(ca_file_for("http://a", having({{"http_proxy", "https://p"}, {"SSL_CERT_FILE", "f"}})), "f");
}

TEST(HttpEnvironment, never_proxies_loopback) {
  const Variables all = having({{"ALL_PROXY", "a"}});
  for (const char* url : {"http://127.0.0.1:80/a@b", "https://u:p@127.8.0.1", "http://LocalHost?x", "http://[::1]:80"})
    EXPECT_EQ(proxy_for(url, all), std::nullopt) << url;
  for (const char* url : {"http://127.example", "http://localhost.example", "http://localhost@a", "http://[::1:2]"})
    EXPECT_TRUE(proxy_for(url, all)) << url;
}

TEST(HttpEnvironment, separates_any_password_from_the_address) {
  for (const std::string password : {"plain", "Summer#27", "a/b?c", "a@b", "a:b", "a://b", "100%", "123#"}) {
    EXPECT_EQ(parsed("http://ann:" + password + "@proxy:3128"), (Proxy{"http://proxy:3128", "ann", password}));
    EXPECT_EQ(parsed("ann:" + password + "@proxy:3128\r"), (Proxy{"proxy:3128", "ann", password}));
  }
  EXPECT_EQ(parsed("socks5h://corp%5Cann:Summer%2327@proxy/"), (Proxy{"socks5h://proxy/", "corp\\ann", "Summer#27"}));
  EXPECT_EQ(parsed("http://token@proxy"), (Proxy{"http://proxy", "token", ""}));
}

}  // namespace
}  // namespace zef::http
