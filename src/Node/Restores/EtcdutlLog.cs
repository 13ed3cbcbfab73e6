using System.Buffers.Binary;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Restores;

/// <summary>
/// The write-ahead log that <c>etcdutl snapshot restore</c> writes: the IDs, one entry for each founder, and a snapshot at the last of them.
/// etcd appends to it before it changes a key.
/// </summary>
internal sealed record EtcdutlLog(ulong ClusterId, ulong MemberId, IReadOnlyList<EtcdutlFounder> Founders)
{
    public const string FileName = "0000000000000000-0000000000000000.wal";

    private const int MaxBytes = 1 << 20;

    private enum RecordType
    {
        Metadata = 1,
        Entry = 2,
        State = 3,
        Checksum = 4,
        Snapshot = 5,
    }

    /// <summary>Null if etcd has written to the log in this directory, or the directory has no such log.</summary>
    public static EtcdutlLog? ReadUnused(string directory)
    {
        if (!Directory.Exists(directory) || Directory.GetFiles(directory, "0*.wal") is not [string path] || Path.GetFileName(path) != FileName)
        {
            return null;
        }

        using FileStream file = File.OpenRead(path);
        byte[] bytes = new byte[Math.Min(file.Length, MaxBytes)];
        file.ReadExactly(bytes);
        try
        {
            return Parse(ReadRecords(bytes));
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or InvalidDataException or JsonException or KeyNotFoundException
            or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    private static EtcdutlLog? Parse(List<(RecordType Type, Fields Data)> records)
    {
        if (records is not [(RecordType.Checksum, _), (RecordType.Metadata, var ids), (RecordType.Snapshot, _), .., (RecordType.State, _), (RecordType.Snapshot, var last)])
        {
            return null;
        }

        // An entry has its type, term and data in the fields 1, 2 and 4. Type 1 is a change of the configuration, with the member in field 4.
        List<(RecordType Type, Fields Data)> entries = records[3..^2];
        if (last.Number(1) != (ulong)entries.Count
            || entries.Exists(entry => entry.Type != RecordType.Entry || entry.Data.Number(1) != 1 || entry.Data.Number(2) != 1))
        {
            return null;
        }

        EtcdutlFounder[] founders = [.. entries.Select(entry => FounderOf(new Fields(entry.Data.Bytes(4)).Bytes(4)))];
        return founders.Any(founder => founder.Id == ids.Number(1)) ? new EtcdutlLog(ids.Number(2), ids.Number(1), founders) : null;
    }

    private static EtcdutlFounder FounderOf(ByteString json)
    {
        using var document = JsonDocument.Parse(json.Memory);
        JsonElement member = document.RootElement;
        string[] urls = [.. member.GetProperty("peerURLs").EnumerateArray().Select(static url => url.ToString())];
        return new EtcdutlFounder(member.GetProperty("id").GetUInt64(), member.GetProperty("name").ToString(), urls);
    }

    /// <summary>Each record follows 8 bytes with its length, and is padded to a multiple of 8. Only zeros may follow the last one.</summary>
    private static List<(RecordType Type, Fields Data)> ReadRecords(ReadOnlySpan<byte> rest)
    {
        List<(RecordType, Fields)> records = [];
        uint checksum = 0;
        while (rest.ContainsAnyExcept((byte)0))
        {
            long length = rest.Length < sizeof(long) ? long.MaxValue : BinaryPrimitives.ReadInt64LittleEndian(rest) & 0x00FF_FFFF_FFFF_FFFF;
            if (length > rest.Length - (2 * sizeof(long)))
            {
                throw new InvalidDataException("the log is longer than that of a restore");
            }

            var record = new Fields(ByteString.CopyFrom(rest.Slice(sizeof(long), (int)length)));
            checksum = Crc32C.Compute(record.Bytes(3).Span, checksum);
            if (checksum != record.Number(2))
            {
                throw new InvalidDataException("a checksum does not match");
            }

            records.Add(((RecordType)record.Number(1), new Fields(record.Bytes(3))));
            rest = rest[(sizeof(long) + (((int)length + 7) & ~7))..];
        }

        return records;
    }

    /// <summary>The fields of a protobuf message, by their numbers.</summary>
    private sealed class Fields
    {
        private readonly Dictionary<int, ulong> _numbers = [];
        private readonly Dictionary<int, ByteString> _bytes = [];

        public Fields(ByteString message)
        {
            using CodedInputStream input = message.CreateCodedInput();
            for (uint tag = input.ReadTag(); tag != 0; tag = input.ReadTag())
            {
                int field = WireFormat.GetTagFieldNumber(tag);
                switch (WireFormat.GetTagWireType(tag))
                {
                    case WireFormat.WireType.Varint:
                        _numbers[field] = input.ReadUInt64();
                        break;
                    case WireFormat.WireType.LengthDelimited:
                        _bytes[field] = input.ReadBytes();
                        break;
                    default:
                        input.SkipLastField();
                        break;
                }
            }
        }

        public ulong Number(int field) => _numbers.GetValueOrDefault(field);

        public ByteString Bytes(int field) => _bytes.GetValueOrDefault(field, ByteString.Empty);
    }
}

internal sealed record EtcdutlFounder(ulong Id, string Name, IReadOnlyList<string> PeerUrls);
