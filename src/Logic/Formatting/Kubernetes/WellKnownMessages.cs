using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>Messages that Kubernetes shows as a single value: times, durations, numbers that may be text, and embedded objects.</summary>
internal static class WellKnownMessages
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly Dictionary<string, Func<ByteString, JsonNode?>> Readers = new(StringComparer.Ordinal)
    {
        ["meta.v1.Time"] = bytes => ReadTime(bytes, "yyyy-MM-dd'T'HH:mm:ss'Z'"),
        ["meta.v1.MicroTime"] = bytes => ReadTime(bytes, "yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'"),
        ["meta.v1.Duration"] = bytes => Duration(ReadNumbers(bytes)[1]),
        ["intstr.IntOrString"] = ReadIntOrString,
    };

    /// <param name="level">The depth of the message. Embedded objects continue from there.</param>
    public static bool TryRead(string message, ByteString bytes, int level, out JsonNode? value)
    {
        if (message is "meta.v1.FieldsV1" or "runtime.RawExtension")
        {
            value = ReadEmbedded(bytes, level);
            return true;
        }

        bool isKnown = Readers.TryGetValue(message, out Func<ByteString, JsonNode?>? read);
        value = read?.Invoke(bytes);
        return isKnown;
    }

    private static JsonNode? ReadTime(ByteString bytes, string format)
    {
        // An unset time has no bytes.
        long[] numbers = ReadNumbers(bytes);
        return bytes.IsEmpty ? null : (JsonNode)DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(numbers[1], -62135596800, 253402300799)).AddTicks(Math.Clamp(numbers[2], 0, NanosecondsPerSecond - 1) / 100)
            .ToString(format, CultureInfo.InvariantCulture);
    }

    private static JsonNode ReadIntOrString(ByteString bytes)
    {
        long[] numbers = ReadNumbers(bytes);
        return numbers[1] == 0 ? (JsonNode)numbers[2] : ReadText(bytes, 3);
    }

    /// <summary>Formats a duration like Go: <c>1h30m0s</c>, <c>1.5s</c>, <c>250ms</c>.</summary>
    internal static string Duration(long nanoseconds)
    {
        if (nanoseconds == 0)
        {
            return "0s";
        }

        string sign = nanoseconds < 0 ? "-" : "";
        decimal size = Math.Abs((decimal)nanoseconds);
        if (size < NanosecondsPerSecond)
        {
            (decimal unit, string name) = size < 1000 ? (1m, "ns") : size < 1_000_000 ? (1000m, "µs") : (1_000_000m, "ms");
            return $"{sign}{FormatNumber(size / unit)}{name}";
        }

        decimal seconds = size / NanosecondsPerSecond;
        long minutes = (long)(seconds / 60);
        StringBuilder text = new(sign);
        text.Append(minutes >= 60 ? $"{minutes / 60}h" : "").Append(minutes > 0 ? $"{minutes % 60}m" : "");
        return text.Append(FormatNumber(seconds % 60)).Append('s').ToString();
    }

    private static string FormatNumber(decimal number) => number.ToString("0.#########", CultureInfo.InvariantCulture);

    // An embedded object is JSON or has its own envelope. Other content is shown in base64.
    private static JsonNode? ReadEmbedded(ByteString bytes, int level)
    {
        ByteString raw = ReadBytesField(bytes, 1);
        ValueBudget.Build(raw.Length);
        if (KubernetesEnvelope.Open(raw.Memory) is { } inner)
        {
            return new KubernetesObject(inner, level).Content;
        }

        return raw.IsEmpty ? null : ValueTrees.TryNode(raw.Span, level, out JsonNode? json) ? json : raw.ToBase64();
    }

    private static long[] ReadNumbers(ByteString bytes)
    {
        long[] numbers = new long[4];
        using CodedInputStream input = bytes.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            int field = WireFormat.GetTagFieldNumber(tag);
            if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint && field < numbers.Length)
            {
                numbers[field] = input.ReadInt64();
            }
            else
            {
                input.SkipLastField();
            }
        }

        return numbers;
    }

    private static string ReadText(ByteString bytes, int field) => ReadBytesField(bytes, field).ToStringUtf8();

    private static ByteString ReadBytesField(ByteString bytes, int field)
    {
        ByteString content = ByteString.Empty;
        using CodedInputStream input = bytes.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            if (tag == WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited))
            {
                content = input.ReadBytes();
            }
            else
            {
                input.SkipLastField();
            }
        }

        return content;
    }
}
