using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>
/// Says which cluster writes to a place, and which files are its own; see docs/formats/backup-notes.md. A note is never changed.
/// Names and cluster IDs repeat when a cluster is founded again, so a cluster is known by the identities of its data directories.
/// </summary>
internal sealed record ClusterNote
{
    /// <summary>The full backup that the note was written for; null in the note that each member keeps of itself.</summary>
    public string? Backup { get; init; }

    /// <summary>Size of the stored file of <see cref="Backup"/>.</summary>
    public long Bytes { get; init; }

    public required long TimeMs { get; init; }

    public ulong ClusterId { get; init; }

    public ulong MemberId { get; init; }

    public required IReadOnlyList<string> MemberNames { get; init; }

    public required IReadOnlyList<ulong> StartedMemberIds { get; init; }

    /// <summary>The data directories of the members, followed by those of former members.</summary>
    public required IReadOnlyList<ulong> DirectoryIds { get; init; }

    public ulong Index { get; init; }

    public long Revision { get; init; }

    /// <summary>Time of <see cref="Revision"/>; 0 if unknown. It differs in a copy of a data directory that has taken other writes.</summary>
    public long RevisionTimeMs { get; init; }

    /// <summary>The <see cref="StateMachine.TermMark"/> at <see cref="Index"/>; 0 if unknown. Unlike a time, it outlasts compactions.</summary>
    public ulong TermMarkIndex { get; init; }

    public ulong TermMarkValue { get; init; }

    public long KeyCount { get; init; }

    /// <summary>The last time at which the cluster is known to have had no write yet; 0 if unknown.</summary>
    public long EmptyAtMs { get; init; }

    /// <summary>The record of the restore that founded the cluster; empty if there was none.</summary>
    public required byte[] Restore { get; init; }

    public required IReadOnlyList<ulong> Chains { get; init; }

    /// <summary>Full backups of the cluster that have no note of their own.</summary>
    public required IReadOnlyList<string> Adopted { get; init; }

    /// <summary>Notes and chains with the same data directories, but another history.</summary>
    public required IReadOnlyList<string> Disowned { get; init; }

    /// <summary>The IDs of the other restored clusters in the place. One that was restored from this cluster is a copy, and not its successor.</summary>
    public required IReadOnlyList<ulong> SeenRestores { get; init; }

    /// <summary>Whether both notes say the same of the cluster, apart from its position.</summary>
    public bool HasFactsOf(ClusterNote other) =>
        MemberNames.SequenceEqual(other.MemberNames)
        && StartedMemberIds.SequenceEqual(other.StartedMemberIds)
        && DirectoryIds.Order().SequenceEqual(other.DirectoryIds.Order())
        && Restore.SequenceEqual(other.Restore)
        && Chains.SequenceEqual(other.Chains)
        && Adopted.SequenceEqual(other.Adopted)
        && Disowned.SequenceEqual(other.Disowned)
        && SeenRestores.SequenceEqual(other.SeenRestores);
}

/// <param name="Name">The name of the file.</param>
internal sealed record StoredNote(string Name, ClusterNote Note);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true, RespectNullableAnnotations = true, Converters = [typeof(HexNumber)])]
[JsonSerializable(typeof(ClusterNote))]
internal sealed partial class NoteJson : JsonSerializerContext;

/// <summary>Writes IDs as commands print them. Many readers of JSON would round such large numbers.</summary>
internal sealed class HexNumber : JsonConverter<ulong>
{
    public override ulong Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        ulong.TryParse(reader.GetString(), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong number)
            ? number
            : throw new JsonException("Expected a hexadecimal number.");

    public override void Write(Utf8JsonWriter writer, ulong value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString("x16", CultureInfo.InvariantCulture));
}
