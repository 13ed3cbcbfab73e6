using WebEtcd.Shared.Copies;

namespace WebEtcd.Cli;

/// <summary>The flags of <c>doctor</c> that name copies of the data beside the running members.</summary>
internal sealed class CopyFlags
{
    /// <summary>Whether to compare also while the cluster serves.</summary>
    public bool AlwaysCompares { get; set; }

    public IReadOnlyList<string> DataDirectories { get; set; } = [];

    public string? BackupPlace { get; set; }

    public string? BackupKeyFile { get; set; }

    public string? S3Endpoint { get; set; }

    public string? S3Region { get; set; }

    public bool NamesFiles => DataDirectories.Count > 0 || BackupPlace is not null;

    public static IEnumerable<Flag<T>> Of<T>(Func<T, CopyFlags> flags)
    {
        yield return new(
            "compare", "false",
            "Compare the data of the members and their backups, and say how to recover from the newest data.\n"
            + "    This happens automatically if a member is not serving requests.",
            (o, v) => flags(o).AlwaysCompares = FlagText.ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            "data-dir", "",
            "Also compare these data directories of stopped members, separated by commas or in repeated flags. They are only read.",
            (o, v) => flags(o).DataDirectories = FlagText.ParseList(FlagText.RequireText(v))) { Repeats = Repeats.AddUp };
        yield return new(
            "backup-dir", "",
            "Also compare the backups in this directory or s3://bucket/folder. Running members read their own.",
            (o, v) => flags(o).BackupPlace = FlagText.RequireText(v));
        yield return new(
            "backup-key-file", "", "File with the encryption key of encrypted backups.",
            (o, v) => flags(o).BackupKeyFile = FlagText.RequireText(v));
        yield return new(
            "backup-s3-endpoint", "", "URL of an S3-compatible store.",
            (o, v) => flags(o).S3Endpoint = FlagText.RequireText(v)) { IsSecret = true };
        yield return new("backup-s3-region", "", "Region of the S3 bucket.", (o, v) => flags(o).S3Region = FlagText.RequireText(v));
    }
}

/// <summary>Reads the directories and backups that the flags name. Only the server's code can read them.</summary>
/// <param name="revisions">The revisions whose times are wanted.</param>
/// <returns>One listing for each directory, and then that of the backups.</returns>
internal delegate Task<IReadOnlyList<CopyListing>> LocalCopyReader(CopyFlags flags, IReadOnlyList<long> revisions);
