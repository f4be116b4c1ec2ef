// troupe schema
#include "cli/commands.hpp"
#include "cli/schema/registry_access.hpp"
#include "cli/schema/schema_actions.hpp"
#include "cli/topic/discard_prompt.hpp"

namespace troupe::command {

namespace {

template <class T>
T valid_or_throw(result<T> parsed, const std::string& option) {
  if (!parsed)
    throw CLI::ValidationError(option, parsed.error().detail);
  return std::move(*parsed);
}

struct schema_subcommand {
  CLI::App& app;
  schema_arguments& arguments;

  CLI::Option* add_subject(const std::string& description, bool takes_version) const {
    auto set = [&chosen = arguments.chosen, takes_version](const std::string& text) {
      chosen = valid_or_throw(operations::parse_subject_choice(text), "SUBJECT");
      if (!takes_version && chosen.version.value_or(0) > 0)
        throw CLI::ValidationError("SUBJECT", "this command takes no version; write " + text
                                                  + "@latest if that is the subject's name");
    };
    return app.add_option_function<std::string>("SUBJECT", set, description);
  }

  CLI::Option* add_level(const std::string& name, const std::string& description) const {
    auto set = [&level = arguments.level, name](const std::string& text) {
      level = valid_or_throw(parse_level(text), name);
    };
    return app.add_option_function<std::string>(name, set, description)->type_name("LEVEL");
  }

  void add_schema_file() const {
    app.add_option("FILE", arguments.file, "The schema, or - for standard input")->required();
    auto set_format = [&format = arguments.format](const std::string& text) {
      format = schema::name(valid_or_throw(parse_format_name(text), "--type"));
    };
    app.add_option_function<std::string>("--type,--format", set_format,
                                         "avro, protobuf or json; by default from the file's extension and content")
        ->type_name("FORMAT");
    auto add_references = [&references = arguments.references](const std::vector<std::string>& all) {
      for (const auto& text : all) {
        auto equals = text.find('=');
        if (equals == 0 || equals == text.npos)
          throw CLI::ValidationError("--reference", "'" + text + "' is not NAME=SUBJECT or NAME=SUBJECT@VERSION");
        references.push_back(
            {text.substr(0, equals),
             valid_or_throw(operations::parse_subject_choice(text.substr(equals + 1)), "--reference")});
      }
    };
    app.add_option_function<std::vector<std::string>>(
           "-r,--reference", add_references,
           "The subject that holds a type name, import or $ref of the schema; may be repeated")
        ->type_name("NAME=SUBJECT[@VERSION]")
        ->allow_extra_args(false);
    app.add_flag("--normalize", arguments.normalizes, "Ignore differences that have no meaning, such as key order");
  }
};

schema_subcommand add_schema_action(CLI::App& parent, invocation& chosen, const std::string& name,
                                    const std::string& description, const std::string& example, schema_action* action) {
  auto arguments = std::make_shared<schema_arguments>();
  auto* app = add_command(parent, name, description, example);
  arguments->connection.add_to(*app);
  add_registry_option(*app, arguments->registry);
  add_json_flag(*app, arguments->is_json, "Print one JSON object per line");
  app->callback([arguments, action, &chosen] {
    chosen = [arguments, action](const streams& to) {
      return with_registry(to, arguments->connection, arguments->registry,
                           [&](const auto& registry) { return action(*arguments, to, registry); });
    };
  });
  return {*app, *arguments};
}

void add_schema_queries(CLI::App& family, invocation& chosen) {
  auto list = add_schema_action(family, chosen, "list", "List the subjects, or the versions of one subject.",
                                "  troupe schema list -l\n  troupe schema list orders-value\n", list_schemas);
  auto* subject = list.add_subject("List the versions of this subject", false);
  list.app.add_option("--prefix", list.arguments.prefix, "Only the subjects that start with this text")
      ->type_name("TEXT")
      ->excludes(subject);
  list.app.add_flag("-l,--long,--detailed", list.arguments.is_long,
                    "Also show each subject's latest version, id and format");
  list.app.add_flag("--deleted", list.arguments.with_deleted, "Include what is soft-deleted");

  auto get = add_schema_action(family, chosen, "get", "Print a schema.",
                               "  troupe schema get orders-value@2\n  troupe schema get --id 7 --json\n", get_schema);
  subject = get.add_subject("A subject for its latest version, or SUBJECT@VERSION", true);
  get.app.add_option("--id", get.arguments.id, "The schema with this id")
      ->check(CLI::Range(1, INT32_MAX).description(""))
      ->type_name("N")
      ->excludes(subject);
  get.app.add_flag("--deleted", get.arguments.with_deleted, "Also find a soft-deleted version");

  auto check = add_schema_action(family, chosen, "check",
                                 "Check that a schema is valid and compatible, without registering it.\n"
                                 "The exit status is 1 if it is not.",
                                 "  troupe schema check orders-value order.avsc\n", check_schema);
  check.add_subject("A subject, or SUBJECT@VERSION to compare with that version only", true)->required();
  check.add_schema_file();
  check.add_level("--compatibility", "Check at this level instead of the subject's");
}

void add_schema_changes(CLI::App& family, invocation& chosen) {
  auto add = add_schema_action(
      family, chosen, "register", "Register a schema as a subject's next version, unless the subject has it already.",
      "  troupe schema register orders-value order.avsc --reference shop.Money=money\n", register_schema);
  add.add_subject("Usually TOPIC-value or TOPIC-key", false)->required();
  add.add_schema_file();
  add.add_level("--compatibility", "Also set the subject's compatibility level");

  auto remove = add_schema_action(family, chosen, "delete",
                                  "Soft-delete a subject or one version. Records with its ids stay readable.",
                                  "  troupe schema delete orders-value@3\n", delete_schema);
  remove.add_subject("A subject with all its versions, or SUBJECT@VERSION", true)->required();
  remove.app.add_flag("--permanent", remove.arguments.is_permanent,
                      "Delete it for good; records with its ids may become unreadable");
  remove.app.add_flag("--dry-run", remove.arguments.is_dry_run, "Show the versions, but delete nothing");
  add_discard_confirmation(remove.app, remove.arguments.is_confirmed);

  auto level = add_schema_action(family, chosen, "compatibility", "Show or set a compatibility level.",
                                 "  troupe schema compatibility orders-value --level full\n", show_or_set_level);
  auto* subject = level.add_subject("Without one, the registry's default", false);
  auto* set = level.add_level("--level", "Set it to none, backward, forward or full, or one of the last three with "
                                         "_transitive");
  level.app.add_flag("--reset", level.arguments.resets_level, "Return the subject to the registry's default")
      ->excludes(set)
      ->needs(subject);
  for (const auto* one : {&add, &level})
    add_dry_run_flag(one->app, one->arguments.is_dry_run);
}

} // namespace

void add_schema_commands(CLI::App& app, invocation& chosen) {
  auto* family = add_command(app, "schema", "List, register, check and delete the schemas of a schema registry.",
                             "  troupe schema register orders-value order.avsc\n");
  family->require_subcommand(1);
  add_schema_queries(*family, chosen);
  add_schema_changes(*family, chosen);
}

} // namespace troupe::command
