// A plug-in for clang-tidy (scripts/lint) that keeps its checks out of system headers. clang-tidy 19 visits them and all
// instantiations of their templates, and then discards the findings. That is more than half of its time.
// It also skips instantiations of a template that a system header declares and we define. Specialisations are checked.
#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/AST/DeclTemplate.h>
#include <clang/Basic/SourceManager.h>
#include <clang/Frontend/FrontendPluginRegistry.h>
#include <llvm/ADT/SetVector.h>

namespace {

// The instantiations of a partial specialisation, as of std::hash, belong to the library's template.
void add_specialised_templates(clang::Decl* declaration, llvm::SetVector<clang::Decl*>& scope) {
  if (auto* partial = llvm::dyn_cast<clang::ClassTemplatePartialSpecializationDecl>(declaration))
    scope.insert(partial->getSpecializedTemplate()->getCanonicalDecl());
  else if (auto* space = llvm::dyn_cast<clang::NamespaceDecl>(declaration); space && space->getName() != "zef")
    for (clang::Decl* inner : space->decls()) add_specialised_templates(inner, scope);
}

class OwnCodeScope : public clang::ASTConsumer {
  void HandleTranslationUnit(clang::ASTContext& context) override {
    llvm::SetVector<clang::Decl*> scope;
    for (clang::Decl* declaration : context.getTranslationUnitDecl()->decls()) {
      if (context.getSourceManager().isInSystemHeader(declaration->getLocation())) continue;
      scope.insert(declaration);
      add_specialised_templates(declaration, scope);
    }
    context.setTraversalScope({scope.begin(), scope.end()});
  }
};

class OwnCode : public clang::PluginASTAction {
  std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance&, llvm::StringRef) override {
    return std::make_unique<OwnCodeScope>();
  }
  bool ParseArgs(const clang::CompilerInstance&, const std::vector<std::string>&) override { return true; }
  ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<OwnCode> registration("own-code", "Skip system headers");

}  // namespace
