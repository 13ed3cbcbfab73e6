namespace WebEtcd.Storage;

/// <summary>The data on disk cannot be used, or a disk operation has failed. The message contains the path and, if known, the offset.</summary>
public sealed class StorageException : Exception
{
    private const string NextStepAfterDamage =
        "The data was left as it is. Replace this member, or restore a backup if it is the only one ('webetcd snapshot restore')";

    public StorageException(string message, string? path = null, long? offset = null, Exception? inner = null)
        : base(Compose(message, path, offset), inner)
    {
        Path = path;
        Offset = offset;
        Reason = message;
    }

    /// <summary>The affected file or directory, if known.</summary>
    public string? Path { get; }

    /// <summary>Byte offset in <see cref="Path"/>, if known.</summary>
    public long? Offset { get; }

    public bool IsInUse { get; init; }

    /// <summary>True if the write-ahead log is in another directory than the options name.</summary>
    public bool IsLogElsewhere { get; internal init; }

    /// <summary>
    /// True if the bytes of a file are proven to be wrong. A missing file, a newer format and an error of the operating system prove nothing
    /// about the data.
    /// </summary>
    public bool IsDamage { get; internal init; }

    /// <summary>True if the message already tells the operator what to do.</summary>
    internal bool HasNextStep { get; init; }

    private string Reason { get; }

    /// <summary>Finds proven damage in an error or among its causes.</summary>
    public static StorageException? FindDamage(Exception? error) =>
        error is null ? null : error is StorageException { IsDamage: true } damage ? damage : FindDamage(error.InnerException);

    internal static StorageException Damage(string message, string? path = null, long? offset = null, Exception? inner = null) =>
        new(message, path, offset, inner) { IsDamage = true };

    /// <summary>The same exception with advice for the operator, if the data cannot be used.</summary>
    public StorageException WithNextStep() => HasNextStep || !IsAboutData(this)
        ? this
        : new StorageException($"{Reason}. {NextStepAfterDamage}", Path, Offset, this) { HasNextStep = true };

    /// <summary>The same exception with particular advice.</summary>
    internal StorageException WithNextStep(string step) => new($"{Reason}. {step}", Path, Offset, this) { HasNextStep = true };

    /// <summary>The same exception for another path.</summary>
    internal StorageException At(string path) => new(Reason, path, Offset, InnerException)
    {
        IsInUse = IsInUse,
        IsLogElsewhere = IsLogElsewhere,
        IsDamage = IsDamage,
        HasNextStep = HasNextStep,
    };

    /// <summary>False if the cause is a failure of the operating system.</summary>
    private static bool IsAboutData(Exception? error) => error is null || (error is StorageException && IsAboutData(error.InnerException));

    private static string Compose(string message, string? path, long? offset) => (path, offset) switch
    {
        (null, _) => message,
        (_, null) => $"{path}: {message}",
        _ => $"{path} at offset {offset}: {message}",
    };
}
