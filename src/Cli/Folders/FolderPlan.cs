using System.Text.Json;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Cli.Folders;

/// <summary>The answer to a dry run.</summary>
internal sealed class FolderPlan
{
    /// <param name="source">Null for a rollback.</param>
    public FolderPlan(JsonElement answer, SourceDirectory? source, bool needsReplaceAll)
    {
        Answer = answer;
        Revision = answer.GetProperty("revision").GetInt64();
        Keys = [.. answer.GetProperty("keys").EnumerateArray().Select(entry => new PlanKey(entry, source))];
        Writes = [.. Keys.Where(key => key.IsWrite)];
        Untracked = source?.Untracked ?? [];
        NeedsReplaceAll = needsReplaceAll;
    }

    public JsonElement Answer { get; }

    /// <summary>The revision at which the keys were read.</summary>
    public long Revision { get; }

    /// <summary>Null unless this is a rollback.</summary>
    public long? RestoredRevision => Answer.NumberOf("restoredRevision");

    /// <summary>The keys that are not as they should be, and those that are spared for their lease.</summary>
    public IReadOnlyList<PlanKey> Keys { get; }

    public IReadOnlyList<PlanKey> Writes { get; }

    public IReadOnlyList<string> Untracked { get; }

    /// <summary>Whether the request is refused as it is, and this is its plan with --replace-all.</summary>
    public bool NeedsReplaceAll { get; }

    public bool Differs => Keys.Any(key => !key.IsSpared);

    /// <summary>Whether the plan shows no lasting key that exists now.</summary>
    public bool MayBeginEmpty => Answer.NumberOf("unchanged") is null or 0 && Keys.All(key => key.Action is "create" or "leased");

    public int Count(string action) => Keys.Count(key => key.Action == action);
}

/// <summary>An entry of <c>keys</c> in the answer to a bulk operation.</summary>
internal sealed class PlanKey
{
    public PlanKey(JsonElement entry, SourceDirectory? source = null)
    {
        Entry = entry;
        Name = KeyText.Whole(entry.KeyOf());
        File = source?.Files.GetValueOrDefault(Name);
        IsForbidden = entry.TextOf("action") == "forbidden";
        Action = entry.TextOf("wouldBe") is { Length: > 0 } permitted ? permitted : entry.TextOf("action");
    }

    public JsonElement Entry { get; }

    public string Name { get; }

    /// <summary>Null if the directory has no file for the key.</summary>
    public SourceFile? File { get; }

    public bool IsForbidden { get; }

    /// <summary>What happens to the key for a caller who may write it.</summary>
    public string Action { get; }

    public bool IsWrite => Action is "create" or "update" or "delete";

    /// <summary>Whether the key stays for its lease, and is no difference.</summary>
    public bool IsSpared => Action == "leased" && File is null;
}
