using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Folders;

/// <summary>What a command has found and done so far, and the lines with which it ends.</summary>
/// <param name="client">The command's name in the history.</param>
internal sealed class FolderReport(FolderOptions options, string client)
{
    /// <summary>Null if the dry run has failed.</summary>
    public FolderPlan? Plan { get; set; }

    /// <summary>Null unless the command has begun to write.</summary>
    public FolderWrite? Write { get; set; }

    /// <summary>Why the command fails; empty if it succeeds.</summary>
    public List<Refusal> Errors { get; } = [];

    public int ExitCode => (options.Action, Errors.Count) switch
    {
        (FolderAction.Diff, 0) => Plan!.Differs ? 1 : 0,
        (FolderAction.Diff, _) => 3,
        (_, 0) => 0,
        _ => 1,
    };

    /// <summary>Goes back to the revision of the plan, so it covers every request of this command. Null if nothing was written.</summary>
    public string? RollbackCommand => Write is { MayHaveWritten: true }
        ? CommandText.Of(
        [
            "webetcd", "rollback", options.Folder, "--to", Units.Ordinal(Plan!.Revision),
            .. Plan.MayBeginEmpty ? (string[])["--replace-all"] : [],
            .. options.GivenFlags,
        ])
        : null;

    /// <summary>The last lines of an apply or a rollback.</summary>
    public IEnumerable<string> ResultLines()
    {
        if (Write is not { MayHaveWritten: true } write)
        {
            yield return "Nothing was written.";
            yield break;
        }

        string count = $"{Units.Count(write.Written.Count)} of {Units.Plural(Plan!.Writes.Count, "key", "keys")}";
        if (Errors.Count == 0)
        {
            string runs = write.Runs.Count > 0 ? $" as {string.Join(" and ", write.Runs)}" : "";
            yield return write.LastRevision > 0
                ? $"Wrote {Units.Plural(write.Written.Count, "key", "keys")}{runs}, up to revision {Units.Ordinal(write.LastRevision)}."
                : "The keys are as shown.";
        }
        else
        {
            string names = write.Written.Count > 0 ? $": {FileProblems.NamesOf(write.Written)}" : "";
            bool mayGrow = write.Written.Count < Plan.Writes.Count && (write.HasLostAnswer || !write.IsCounted);
            yield return mayGrow
                ? $"Wrote at least {count}{names}. More may have been written, or may still be; 'webetcd changes --client {client}' lists them."
                : $"Wrote {count}{names}.";
        }

        yield return "To take the change back, run:";
        yield return RollbackCommand!;
    }

    /// <param name="clusterId">Null if no member has answered.</param>
    public string ToJson(string? clusterId)
    {
        JsonObject json = new() { ["folder"] = options.Folder, ["clusterId"] = clusterId };
        if (Plan is { } plan)
        {
            json["revision"] = plan.Revision;
            json["restoredRevision"] = plan.RestoredRevision;
            json["differs"] = plan.Differs;
            json["counts"] = new JsonObject
            {
                ["create"] = plan.Count("create"),
                ["update"] = plan.Count("update"),
                ["delete"] = plan.Count("delete"),
            };
            json["keys"] = new JsonArray([.. plan.Keys.Select(JsonOf)]);
            json["untracked"] = ArrayOf(plan.Untracked);
        }

        if (options.Action != FolderAction.Diff)
        {
            json["written"] = ArrayOf(Write?.Written ?? []);
            json["runs"] = ArrayOf(Write?.Runs ?? []);
            json["lastRevision"] = Write is { LastRevision: > 0 } ? Write.LastRevision : null;
            json["rollback"] = RollbackCommand;
        }

        json["errors"] = new JsonArray([.. Errors.Select(JsonOf)]);
        return Encoding.UTF8.GetString(JsonText.Of(json));
    }

    private static JsonArray ArrayOf(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);

    private static JsonObject JsonOf(Refusal error) => new() { ["code"] = error.Code, ["detail"] = error.Detail, ["flag"] = error.Flag };

    /// <summary>A reader gets the same entries as a writer.</summary>
    private static JsonObject JsonOf(PlanKey key)
    {
        JsonObject json = JsonObject.Create(key.Entry)!;
        json["action"] = key.Action;
        json.Remove("wouldBe");
        return json;
    }
}
