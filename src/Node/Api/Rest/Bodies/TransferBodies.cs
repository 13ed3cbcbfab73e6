using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;

namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record ImportResultBody(
    [property: Described(DescribedAttribute.DryRun)] bool DryRun,
    [property: Described(DescribedAttribute.Revision)] long Revision,
    [property: Described("In a dry run with 'prune': whether the folder differs from the file. Spared keys with a lease do not count.")] bool? Differs,
    [property: Described(DescribedAttribute.Written)] int Written,
    [property: Described(DescribedAttribute.Skipped)] int Skipped,
    [property: Described("The number of keys that already have the value of the file.")] int Unchanged,
    [property: Described("The number of repeated names in the file, if there are any. The last value counts.")] int? Repeated,
    [property: Described("The names in the file whose value is an empty object, if there are any. They give no key.")] IEnumerable<string>? EmptyObjects,
    [property: Described("The keys that differ between the file and the store.")] IEnumerable<ImportedKeyBody> Keys)
    : RunAnswerBody;

internal readonly struct ImportedKeyBody(ImportedKey key)
{
    [Described(DescribedAttribute.Key)]
    public Utf8Text? Key => Utf8Text.Of(key.Key);

    [Described(DescribedAttribute.Key64)]
    public byte[]? Key64 => Utf8Text.Otherwise(key.Key);

    [Described(
        "What happens to the key. It stays with keep, with leased (the file lacks it, but it has a lease), forbidden and skipped.",
        "create", "update", "delete", "keep", "leased", "forbidden", "skipped")]
    public string Action => key.Action;

    [Described(DescribedAttribute.Breaks, "json", "yaml", "toml", "xml")]
    public string? Breaks => WordOf(key.Breaks);

    [Described(DescribedAttribute.Unchecked)]
    public bool? Unchecked => key.IsUnchecked ? true : null;

    [Described(
        "In a dry run, the format that the extension of a new key names, if its value is not valid in it. The key is still written.",
        "json", "yaml", "toml", "xml")]
    public string? LooksInvalid => WordOf(key.LooksInvalid);

    [Described(DescribedAttribute.Diff)]
    public IReadOnlyList<string>? Diff => key.Diff;

    public static string? WordOf(ValueFormat? format) => format?.ToString().ToLowerInvariant();
}

internal sealed record BackupListBody(string Place, IEnumerable<BackupBody> Backups);

internal sealed record BackupBody(string Name, DateTime Time, long Bytes);

internal sealed record RestoreResultBody(
    [property: Described(DescribedAttribute.DryRun)] bool DryRun,
    [property: Described(DescribedAttribute.Revision)] long Revision,
    [property: Described("For a restore from the history, the revision whose values come back.")] long? RestoredRevision,
    [property: Described("For a restore from a backup, its last revision.")] long? BackupRevision,
    [property: Described("For a restore from a backup: false if the file has no hash that would show damage.")] bool? Verified,
    [property: Described(DescribedAttribute.Written)] int Written,
    [property: Described(DescribedAttribute.Skipped)] int Skipped,
    [property: Described("The keys that differ from their earlier state.")] IEnumerable<RestoredKeyBody> Keys)
    : RunAnswerBody;

internal readonly struct RestoredKeyBody(byte[] key, string action)
{
    [Described(DescribedAttribute.Key)]
    public Utf8Text? Key => Utf8Text.Of(key);

    [Described(DescribedAttribute.Key64)]
    public byte[]? Key64 => Utf8Text.Otherwise(key);

    [Described(
        "create, update or delete. Any other word gives the reason why the key stays as it is.",
        "create", "update", "delete", "keep", "leased", "leaseEnded", "lockReleased", "changedSince", "onlyCopy", "forbidden", "skipped")]
    public string Action => action;
}
