using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Bolt;

/// <summary>The buckets of etcd's backend, and the encoding of their keys.</summary>
internal static class BackupSchema
{
    internal const string Alarm = "alarm";
    internal const string Auth = "auth";
    internal const string AuthRoles = "authRoles";
    internal const string AuthUsers = "authUsers";
    internal const string Cluster = "cluster";
    internal const string Key = "key";
    internal const string Lease = "lease";
    internal const string Members = "members";
    internal const string MembersRemoved = "members_removed";
    internal const string Meta = "meta";

    /// <summary>Times and origins of the revisions. Only this program writes and reads this bucket; etcd ignores it.</summary>
    internal const string Origins = "webetcdOrigins";

    /// <summary>The limits of folders, each under its folder. etcd ignores this bucket too.</summary>
    internal const string Limits = "webetcdLimits";

    /// <summary>Named tokens, with the auth revision of the backup. etcd ignores this bucket too, but keeps it.</summary>
    internal const string Tokens = "webetcdTokens";

    internal const string AuthEnabled = "authEnabled";
    internal const string AuthRevision = "authRevision";
    internal const string ClusterVersion = "clusterVersion";
    internal const string Downgrade = "downgrade";
    internal const string ConfState = "confState";
    internal const string ConsistentIndex = "consistent_index";
    internal const string Term = "term";
    internal const string ScheduledCompact = "scheduledCompactRev";
    internal const string FinishedCompact = "finishedCompactRev";

    internal static byte[] EncodeNumber(ulong number)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }

    /// <summary>Encodes a revision as a key that sorts by revision. The key of a deletion ends with a mark.</summary>
    internal static byte[] EncodeRevision(Revision revision, bool isTombstone = false)
    {
        Span<byte> bytes = stackalloc byte[RevisionWire.MaxBytes];
        return bytes[..RevisionWire.Write(bytes, revision, isTombstone)].ToArray();
    }

    internal static bool TryReadRevision(ReadOnlySpan<byte> bytes, out Revision revision, out bool isTombstone)
    {
        isTombstone = bytes.Length == RevisionWire.MaxBytes && bytes[RevisionWire.Bytes] == RevisionWire.DeletionMark;
        bool isRevision = (isTombstone || bytes.Length == RevisionWire.Bytes) && bytes[RevisionWire.SeparatorAt] == RevisionWire.Separator;
        revision = isRevision ? new Revision(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes[9..])) : default;
        return isRevision && revision.Main > 0 && revision.Sub >= 0;
    }

    internal static bool TryReadNumber([NotNullWhen(true)] byte[]? bytes, out ulong number)
    {
        bool isNumber = bytes is { Length: sizeof(ulong) };
        number = isNumber ? BinaryPrimitives.ReadUInt64BigEndian(bytes) : 0;
        return isNumber;
    }
}

/// <summary>The values that etcd stores as JSON.</summary>
internal static class BackupJson
{
    internal static string MemberKey(ulong memberId) => memberId.ToString("x", CultureInfo.InvariantCulture);

    internal static byte[] EncodeMember(MemberRow member) => WriteObject(json =>
    {
        json.WriteNumber("id", member.Id);
        WriteTexts(json, "peerURLs", member.PeerUrls);
        if (member.IsLearner)
        {
            json.WriteBoolean("isLearner", true);
        }

        if (member.Name.Length > 0)
        {
            json.WriteString("name", member.Name);
        }

        if (member.ClientUrls.Count > 0)
        {
            WriteTexts(json, "clientURLs", member.ClientUrls);
        }
    });

    /// <summary>The voters and learners of the group.</summary>
    internal static byte[] EncodeConfState(IEnumerable<MemberRow> members) => WriteObject(json =>
    {
        WriteIds(json, "voters", members.Where(member => !member.IsLearner));
        if (members.Any(member => member.IsLearner))
        {
            WriteIds(json, "learners", members.Where(member => member.IsLearner));
        }

        json.WriteBoolean("auto_leave", false);
    });

    internal static byte[] EncodeDowngrade(string target) => WriteObject(json =>
    {
        json.WriteString("target-version", target);
        json.WriteBoolean("enabled", target.Length > 0);
    });

    /// <summary>Reads a member that etcd wrote. Throws <see cref="JsonException"/>.</summary>
    internal static MemberRow ReadMember(byte[] json)
    {
        using var document = JsonDocument.Parse(json);
        JsonElement root = document.RootElement;
        var member = new MemberRow { Id = root.GetProperty("id").GetUInt64() };
        member.Name = root.TryGetProperty("name", out JsonElement name) ? name.GetString() ?? "" : "";
        member.IsLearner = root.TryGetProperty("isLearner", out JsonElement isLearner) && isLearner.ValueKind == JsonValueKind.True;
        member.PeerUrls.AddRange(ReadTexts(root, "peerURLs"));
        member.ClientUrls.AddRange(ReadTexts(root, "clientURLs"));
        return member;
    }

    private static IEnumerable<string> ReadTexts(JsonElement root, string name) =>
        root.TryGetProperty(name, out JsonElement texts) && texts.ValueKind == JsonValueKind.Array
            ? [.. texts.EnumerateArray().Select(text => text.GetString() ?? "")]
            : [];

    private static void WriteTexts(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (string text in texts)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }

    private static void WriteIds(Utf8JsonWriter json, string name, IEnumerable<MemberRow> members)
    {
        json.WriteStartArray(name);
        foreach (MemberRow member in members)
        {
            json.WriteNumberValue(member.Id);
        }

        json.WriteEndArray();
    }

    private static byte[] WriteObject(Action<Utf8JsonWriter> content)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            content(json);
            json.WriteEndObject();
        }

        return bytes.WrittenSpan.ToArray();
    }
}
