using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;

namespace WebEtcd.Node.Api.Rest.Bodies;

/// <summary>A key in the answer to a bulk operation.</summary>
internal readonly struct RunKeyBody(PlannedKey key, KeyAction action, IReadOnlyList<string>? diff = null)
{
    [Described(DescribedAttribute.Key)]
    public Utf8Text? Key => Utf8Text.Of(key.Key);

    [Described(DescribedAttribute.Key64)]
    public byte[]? Key64 => Utf8Text.Otherwise(key.Key);

    [Described("create, update or delete. Any other word gives the reason why the key stays as it is.")]
    public KeyAction Action => action;

    [Described("With the action forbidden, what would happen to the key if the caller could write it.")]
    public KeyIntent? WouldBe => action != KeyAction.Forbidden ? null : key.Intended switch
    {
        PlannedChange.New => KeyIntent.Create,
        PlannedChange.Deleted => KeyIntent.Delete,
        PlannedChange.Kept => KeyIntent.Keep,
        _ => KeyIntent.Update,
    };

    [Described("With the action leased: the key belongs to a lock or an election.")]
    public bool? Lock => key.IsLock ? true : null;

    [Described("With any action but leased: the key has a lease now. An import with 'prune' removes it, and other imports keep it.")]
    public bool? HasLease => key.CurrentLease != 0 && action != KeyAction.Leased ? true : null;

    [Described("The format in which the current value is valid, and the new one is not.")]
    public CheckedFormat? Breaks => WordOf(key.Breaks);

    [Described("With 'breaks': the new value is too long to check, so it may still be valid.")]
    public bool? Unchecked => key.IsUnchecked ? true : null;

    [Described("In a dry run, the format that the extension of a new key names, if its value is not valid in it. The key is still written.")]
    public CheckedFormat? LooksInvalid => WordOf(key.LooksInvalid);

    [Described("In a dry run, " + DescribedAttribute.Lines)]
    public IReadOnlyList<string>? Diff => diff;

    /// <summary>A key of which only the name is known.</summary>
    public static RunKeyBody Of(byte[] name, KeyAction action) => new(new PlannedKey(name, PlannedChange.Kept, 0, 0), action);

    public static KeyAction ActionOf(PlannedChange change) => change switch
    {
        PlannedChange.New => KeyAction.Create,
        PlannedChange.Changed or PlannedChange.Unchanged => KeyAction.Update,
        PlannedChange.Deleted => KeyAction.Delete,
        PlannedChange.Kept => KeyAction.Keep,
        PlannedChange.ChangedSince => KeyAction.ChangedSince,
        PlannedChange.OnlyCopy => KeyAction.OnlyCopy,
        PlannedChange.LeaseEnded => KeyAction.LeaseEnded,
        PlannedChange.LockReleased => KeyAction.LockReleased,
        PlannedChange.Leased => KeyAction.Leased,
        _ => KeyAction.Forbidden,
    };

    private static CheckedFormat? WordOf(ValueFormat? format) => format switch
    {
        ValueFormat.Json => CheckedFormat.Json,
        ValueFormat.Yaml => CheckedFormat.Yaml,
        ValueFormat.Toml => CheckedFormat.Toml,
        ValueFormat.Xml => CheckedFormat.Xml,
        ValueFormat.Pem => CheckedFormat.Pem,
        _ => null,
    };
}

// The names of these members are promised to programs.
internal enum KeyAction
{
    Create,
    Update,
    Delete,
    Keep,
    Leased,
    LeaseEnded,
    LockReleased,
    ChangedSince,
    OnlyCopy,
    Binary,
    Forbidden,
    Skipped,
}

internal enum KeyIntent
{
    Create,
    Update,
    Delete,
    Keep,
}

internal enum CheckedFormat
{
    Json,
    Yaml,
    Toml,
    Xml,
    Pem,
}
