using System.Buffers;
using System.Globalization;
using System.Net.Mime;
using System.Text;
using System.Text.Json;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Writes events of a watch as server-sent events.</summary>
/// <param name="after">The client's position. Earlier events are skipped.</param>
/// <param name="writerFor">Returns the function that writes an event; null to skip the event.</param>
internal sealed class EventWriter(IBufferWriter<byte> output, EventId after, Func<Event, Action<Utf8JsonWriter>?> writerFor)
{
    private const int MaxKeptBufferBytes = 32 * 1024;
    private const int MaxSizeHint = 1024;

    /// <summary>Scripts on these programs take every block with data for a change, as sseclient-py does, and lose no ID.</summary>
    private static readonly string[] ScriptAgents = ["curl/", "python-requests/", "python-urllib3/"];

    private ArrayBufferWriter<byte> _json = new();
    private long _revision;
    private int _numberInRevision;

    /// <summary>
    /// Whether a position is an event of its own type, with empty data. Firefox ignores the ID of a block without data.
    /// The type keeps it from <c>onmessage</c>, and the missing colon from scripts that look for <c>data:</c>.
    /// </summary>
    private bool SendsPositionEvents { get; init; }

    /// <summary>Every EventSource asks for the type of the stream. Other clients get only the line with the ID.</summary>
    public static EventWriter For(HttpContext http, EventId after, Func<Event, Action<Utf8JsonWriter>?> writerFor) =>
        new(http.Response.BodyWriter, after, writerFor)
        {
            SendsPositionEvents = http.Request.Headers.Accept.ToString().Contains(MediaTypeNames.Text.EventStream, StringComparison.OrdinalIgnoreCase)
                && !Array.Exists(ScriptAgents, agent => http.Request.Headers.UserAgent.ToString().StartsWith(agent, StringComparison.Ordinal)),
        };

    /// <summary>Writes a position without a change. Browsers send the latest position when they reconnect.</summary>
    public void WriteProgress(EventId id) =>
        Append(Encoding.ASCII.GetBytes(SendsPositionEvents ? $"event: position\nid: {id}\ndata\n\n" : $"id: {id}\n\n"));

    /// <summary>Writes a comment, so that proxies do not close the connection.</summary>
    /// <param name="isLeaderless">Whether changes may be missing. An event for this would reach scripts that take all data for changes.</param>
    public void WriteHeartbeat(bool isLeaderless) => Append(isLeaderless ? ": no leader\n\n"u8 : ":\n\n"u8);

    /// <summary>Writes the next events of one response, until they fill a batch. A revision is never split between two responses.</summary>
    /// <returns>The index of the first event that is not written yet.</returns>
    public int WriteEvents(IReadOnlyList<Event> events, int first = 0)
    {
        int i = first;
        for (long bytes = 0; i < events.Count && bytes < HttpBuffers.EventBatchBytes; i++)
        {
            bytes += events[i].PayloadBytes + HttpBuffers.EventTextBytes;
            long revision = events[i].Kv.ModRevision;
            _numberInRevision = revision == _revision ? _numberInRevision + 1 : 1;
            _revision = revision;
            bool isLast = i == events.Count - 1 || events[i + 1].Kv.ModRevision != revision;
            if (!WasSent(revision, _numberInRevision))
            {
                Write(events[i], new EventId(revision, isLast ? null : _numberInRevision));
            }
        }

        return i;
    }

    /// <summary>Writes an error as the last event of the stream.</summary>
    public void WriteProblem(Problem problem)
    {
        Append("event: problem\n"u8);
        WriteData(json => RestJson.Write(json, ProblemResponse.BodyOf(problem)));
    }

    private bool WasSent(long revision, int numberInRevision) => revision < after.Revision || (revision == after.Revision && (after.SentCount is null || numberInRevision <= after.SentCount));

    private void Write(Event item, EventId id)
    {
        if (writerFor(item) is not { } write)
        {
            WriteProgress(id);
            return;
        }

        WriteEvent(id, write);
    }

    public void WriteEvent(EventId id, Action<Utf8JsonWriter> write)
    {
        Append(Encoding.ASCII.GetBytes($"id: {id}\n"));
        WriteData(write);
    }

    /// <summary>Returns a function that writes an event with its value.</summary>
    public static Action<Utf8JsonWriter> GetWriter(Event item) => json => RestJson.Write(json, new WatchEventBody(item));

    /// <summary>Always names a size: once the client has disconnected, Kestrel otherwise returns an empty buffer.</summary>
    private void Append(ReadOnlySpan<byte> text)
    {
        while (!text.IsEmpty)
        {
            Span<byte> buffer = output.GetSpan(Math.Min(text.Length, MaxSizeHint));
            int bytes = Math.Min(text.Length, buffer.Length);
            text[..bytes].CopyTo(buffer);
            output.Advance(bytes);
            text = text[bytes..];
        }
    }

    private void WriteData(Action<Utf8JsonWriter> write)
    {
        _json.ResetWrittenCount();
        using (Utf8JsonWriter json = new(_json, JsonResponse.Options))
        {
            write(json);
        }

        Append("data: "u8);
        Append(_json.WrittenSpan);
        Append("\n\n"u8);
        if (_json.Capacity > MaxKeptBufferBytes)
        {
            // An idle stream must not keep the memory of its largest event.
            _json = new ArrayBufferWriter<byte>();
        }
    }
}

/// <summary>
/// A client's position in a watch. The ID of the last event of a revision is the revision. The IDs of earlier events also contain a counter:
/// <c>17.2</c> is the second event of revision 17. So a stream can continue within a transaction.
/// </summary>
/// <param name="Revision">The revision of the last event. The events of all earlier revisions have been sent.</param>
/// <param name="SentCount">Number of events of this revision that have been sent; null for all.</param>
internal readonly record struct EventId(long Revision, int? SentCount)
{
    public override string ToString() =>
        SentCount is null ? Revision.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{Revision}.{SentCount}");

    /// <summary>Parses an event ID. Returns false if the text is not an event ID.</summary>
    public static bool TryParse(string text, out EventId id)
    {
        int dot = text.IndexOf('.', StringComparison.Ordinal);
        int sent = 0;
        bool isId = long.TryParse(dot < 0 ? text : text.AsSpan(0, dot), NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
            && (dot < 0 || (int.TryParse(text.AsSpan(dot + 1), NumberStyles.None, CultureInfo.InvariantCulture, out sent) && sent > 0));
        id = new EventId(revision, dot < 0 ? null : sent);
        return isId && revision >= Math.Min(sent, 1);
    }
}
