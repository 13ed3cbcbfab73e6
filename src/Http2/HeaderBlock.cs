using System.Buffers;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Primitives;

namespace WebEtcd.Http2;

/// <summary>Encodes the headers and trailers of responses without a dynamic table. The header and the trailer of successful gRPC calls are encoded once.</summary>
internal static class HeaderBlock
{
    /// <summary>
    /// Sets the dynamic table to size 0 (RFC 7541, section 6.3). This byte is sent at the start of the connection's first header, so that the client may later
    /// lower SETTINGS_HEADER_TABLE_SIZE without another size update (section 4.2).
    /// </summary>
    public const byte DisableDynamicTable = 0x20;

    private const string GrpcContentType = "application/grpc";
    private const byte StatusOk = 0x88;

    private static readonly byte[] GrpcHeader = Encode(StatusCodes.Status200OK, new HeaderDictionary { ["Content-Type"] = GrpcContentType });
    private static readonly byte[] GrpcOkTrailer = Encode(null, new HeaderDictionary { ["grpc-status"] = "0" });

    public static byte[] EncodeHeader(int status, IHeaderDictionary fields) =>
        status == StatusCodes.Status200OK && fields.Count == 1 && fields.ContentType == GrpcContentType ? GrpcHeader : Encode(status, fields);

    /// <summary>Encodes a trailer; null if it has no fields.</summary>
    public static byte[]? EncodeTrailer(IHeaderDictionary fields) => fields.Count switch
    {
        0 => null,
        1 when fields.GrpcStatus == "0" => GrpcOkTrailer,
        _ => Encode(null, fields),
    };

    /// <summary>Encodes fields as they are, in their order.</summary>
    public static byte[] EncodeFields(HeaderField[] fields)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach ((string name, string value) in fields)
        {
            WriteField(output, name, value);
        }

        return output.WrittenSpan.ToArray();
    }

    private static byte[] Encode(int? status, IHeaderDictionary fields)
    {
        var output = new ArrayBufferWriter<byte>();
        if (status == StatusCodes.Status200OK)
        {
            WriteByte(output, StatusOk);
        }
        else if (status is { } code)
        {
            // A literal field with the name of field 8 in the static table, ":status".
            WriteByte(output, 8);
            WriteText(output, code.ToString(CultureInfo.InvariantCulture));
        }

        foreach ((string name, StringValues values) in fields)
        {
            foreach (string? value in values)
            {
                WriteField(output, name.ToLowerInvariant(), value ?? "");
            }
        }

        return output.WrittenSpan.ToArray();
    }

    /// <summary>Writes a literal field with a new name, without indexing (RFC 7541, section 6.2.2).</summary>
    private static void WriteField(ArrayBufferWriter<byte> output, string name, string value)
    {
        WriteByte(output, 0);
        WriteText(output, name);
        WriteText(output, value);
    }

    private static void WriteText(ArrayBufferWriter<byte> output, string text)
    {
        const int MaxPrefix = 127;
        int length = Encoding.Latin1.GetByteCount(text);
        if (length < MaxPrefix)
        {
            WriteByte(output, (byte)length);
        }
        else
        {
            WriteByte(output, MaxPrefix);
            int remaining = length - MaxPrefix;
            for (; remaining >= 0x80; remaining >>= 7)
            {
                WriteByte(output, (byte)(remaining | 0x80));
            }

            WriteByte(output, (byte)remaining);
        }

        Encoding.Latin1.GetBytes(text, output);
    }

    private static void WriteByte(ArrayBufferWriter<byte> output, byte value)
    {
        output.GetSpan(1)[0] = value;
        output.Advance(1);
    }
}
