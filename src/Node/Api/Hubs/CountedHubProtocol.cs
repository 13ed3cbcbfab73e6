using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Options;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>SignalR's JSON protocol, with a limit on the items of a message. A stream keeps the headers of its call for as long as it runs.</summary>
internal sealed class CountedHubProtocol(IOptions<JsonHubProtocolOptions> options) : IHubProtocol
{
    /// <summary>A call has about ten. Keys are base64, which has no commas.</summary>
    public const int MaxCommas = 64;

    private const byte RecordSeparator = 0x1E;

    private readonly JsonHubProtocol _json = new(options);

    public string Name => _json.Name;

    public int Version => _json.Version;

    public TransferFormat TransferFormat => _json.TransferFormat;

    public bool IsVersionSupported(int version) => _json.IsVersionSupported(version);

    public void WriteMessage(HubMessage message, IBufferWriter<byte> output) => _json.WriteMessage(message, output);

    public ReadOnlyMemory<byte> GetMessageBytes(HubMessage message) => _json.GetMessageBytes(message);

    /// <exception cref="HubException">The message has too many items. SignalR sends the reason, and closes the connection.</exception>
    public bool TryParseMessage(ref ReadOnlySequence<byte> input, IInvocationBinder binder, [NotNullWhen(true)] out HubMessage? message)
    {
        int commas = 0;
        foreach (ReadOnlyMemory<byte> segment in input.Slice(0, input.PositionOf(RecordSeparator) ?? input.End))
        {
            commas += segment.Span.Count((byte)',');
        }

        return commas <= MaxCommas
            ? _json.TryParseMessage(ref input, binder, out message)
            : throw new HubException($"a message to the hub may have {MaxCommas} commas; send fewer headers and arguments");
    }
}
