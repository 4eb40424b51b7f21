#include "store/file_store.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <mutex>
#include <utility>
#include <vector>

#include "store/advice.h"
#include "store/blocking_pool.h"
#include "store/errors.h"

namespace zef::store {
namespace {

// A directory that is opened, and so created, only when a call needs it. Any thread.
class LateDirectory {
 public:
  LateDirectory(std::string path, const DirectoryOptions& options) : path_(std::move(path)), options_(options) {}

  // Whether opening would create nothing but what a store in use lacks. A copy of a store may have no marker, so the
  // top entry of the key that is asked for counts too.
  [[nodiscard]] bool holds(std::string_view key) {
    const std::lock_guard lock(mutex_);
    const std::string_view top = key.substr(0, key.find('/'));
    return directory_ || has_entry(layout_marker) || (!top.empty() && has_entry(top));
  }

  // Fails while the path names another directory than the open one: the next process would use that one.
  [[nodiscard]] Result<FileDirectory*> open() {
    ZEF_TRY(open_once());
    if (!is_replaced()) return directory_.get();
    return fail(ErrorKind::io,
                fmt::format("{} was replaced by another directory. For a public one, restart this process. "
                            "For a store or anchor, move the original back first: on a copy, a key may sign twice ({})",
                            path_, advice::lost_store));
  }

 private:
  // After it has succeeded, the members no longer change.
  [[nodiscard]] Result<void> open_once() {
    const std::lock_guard lock(mutex_);
    if (directory_) return {};
    ZEF_TRY_SET(directory_, FileDirectory::open(path_, options_));
    opened_ = files::Descriptor(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return {};
  }

  // A directory that was deleted is not replaced, but empty.
  [[nodiscard]] bool is_replaced() const {
    struct stat named{};
    struct stat own{};
    return ::stat(path_.c_str(), &named) == 0 && ::fstat(opened_.get(), &own) == 0 && own.st_nlink > 0 &&
           (named.st_ino != own.st_ino || named.st_dev != own.st_dev);
  }

  // Also true if the check fails with another error, which opening then reports.
  [[nodiscard]] bool has_entry(std::string_view name) const {
    return ::access(fmt::format("{}/{}", path_, name).c_str(), F_OK) == 0 || errno != ENOENT;
  }

  const std::string path_;
  const DirectoryOptions options_;
  std::mutex mutex_;
  std::unique_ptr<FileDirectory> directory_;
  files::Descriptor opened_;  // the same directory
};

std::unexpected<StoreError> cannot_open(const Error& error) {
  return store_fail(error.kind == ErrorKind::unavailable ? StoreErrorKind::unavailable : StoreErrorKind::denied,
                    error.cause, error.message);
}

std::unexpected<StoreError> too_many_disk_calls() {
  return store_fail(StoreErrorKind::throttled, "the file store has too many calls waiting for the disk");
}

class FileStore final : public ObjectStore {
 public:
  FileStore(Executor& executor, std::unique_ptr<LateDirectory> directory, const FileOptions& options)
      : executor_(executor),
        queue_max_(options.queue_max),
        directory_(std::move(directory)),
        pool_(options.threads, options.queue_max) {}
  ~FileStore() override { *alive_ = false; }

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override {
    return in_directory<PutIfAbsent>(
        std::move(key), std::nullopt,
        [bytes = std::move(bytes)](auto& directory, auto& name) { return directory.put_if_absent(name, *bytes); });
  }
  Task<StoreResult<PutIfAbsent>> append(std::string key, Content bytes) override {
    co_return co_await from_callback<StoreResult<PutIfAbsent>>(
        [&](auto done) { queue_append({std::move(key), std::move(bytes)}, std::move(done)); });
  }
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override {
    return in_directory<PutIfMatch>(std::move(key), Mismatch{},
                                    [bytes = std::move(bytes), tag = std::move(tag)](auto& directory, auto& name) {
                                      return directory.put_if_match(name, *bytes, tag);
                                    });
  }
  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range) override {
    return in_directory<std::optional<Object>>(
        std::move(key), std::make_optional(std::optional<Object>()),
        [range](auto& directory, auto& name) { return directory.get(name, range); });
  }
  Task<StoreResult<std::monostate>> del(std::string key) override {
    return in_directory<std::monostate>(std::move(key), std::monostate{},
                                        [](auto& directory, auto& name) { return directory.del(name); });
  }
  Task<StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                   std::size_t limit) override {
    return in_directory<std::vector<std::string>>(
        std::move(prefix), std::vector<std::string>(),
        [start_after = std::move(start_after), limit](auto& directory, auto& name) {
          return directory.list(name, start_after, limit);
        });
  }

 private:
  using Appended = std::move_only_function<void(StoreResult<PutIfAbsent>)>;
  struct Appends {
    std::vector<FileDirectory::Append> objects;
    std::vector<Appended> callbacks;
  };

  // Appends have a thread of their own, which keeps them in order and never behind a checkpoint.
  void queue_append(FileDirectory::Append object, Appended done) {
    std::unique_lock lock(appends_mutex_);
    const std::size_t waiting = appends_.objects.size();
    if (waiting >= queue_max_) {
      lock.unlock();
      return done(too_many_disk_calls());
    }
    appends_.objects.push_back(std::move(object));
    appends_.callbacks.push_back(std::move(done));
    lock.unlock();
    if (waiting > 0) return;  // the thread has yet to take them
    if (!appender_) appender_.emplace(1, 1);
    const bool queued = appender_->submit([this] { write_appends(); });
    ZEF_CHECK(queued);
  }

  // Group commit: all appends that arrived during the last sync share the next one.
  void write_appends() {
    Appends batch;
    {
      const std::lock_guard lock(appends_mutex_);
      std::swap(batch, appends_);
    }
    const auto directory = directory_->open();
    auto outcomes = directory
                        ? (*directory)->append(batch.objects)
                        : std::vector<StoreResult<PutIfAbsent>>(batch.objects.size(), cannot_open(directory.error()));
    executor_.post([callbacks = std::move(batch.callbacks), outcomes = std::move(outcomes), alive = alive_]() mutable {
      for (std::size_t i = 0; i < callbacks.size() && *alive; ++i) callbacks[i](std::move(outcomes[i]));
    });
  }

  // `of_empty_store`: the outcome while the directory is no store; nothing if the call makes it one.
  template <class T, class Call>
  Task<StoreResult<T>> in_directory(std::string key, std::optional<T> of_empty_store, Call call) {
    auto work = [late = directory_.get(), key = std::move(key), of_empty_store = std::move(of_empty_store),
                 call = std::move(call)]() -> StoreResult<T> {
      if (of_empty_store && !late->holds(key)) return *of_empty_store;
      auto directory = late->open();
      if (directory) return call(**directory, key);
      return cannot_open(directory.error());
    };
    auto outcome = co_await pool_.run(executor_, std::move(work));
    if (!outcome) co_return too_many_disk_calls();
    co_return std::move(*outcome);
  }

  Executor& executor_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // read and written on the executor's thread only
  const std::size_t queue_max_;
  std::unique_ptr<LateDirectory> directory_;
  std::mutex appends_mutex_;
  Appends appends_;
  // Last: their threads end before the directory goes.
  BlockingPool pool_;
  std::optional<BlockingPool> appender_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> make_file_store(Executor& executor, const std::string& path, FileOptions options) {
  if (options.threads == 0 || options.queue_max == 0)
    return fail(ErrorKind::invalid_input, "a file store needs at least one thread and a queue");
  auto directory = std::make_unique<LateDirectory>(path, options);
  if (!options.create_at_first_write || directory->holds("")) ZEF_TRY(directory->open());
  return std::make_unique<FileStore>(executor, std::move(directory), options);
}

}  // namespace zef::store
