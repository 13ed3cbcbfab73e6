using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Security;

/// <summary>
/// Tickets of pages, in the memory of the members that do not serve the page. A member stores the fingerprint of a ticket and its encrypted content, so neither
/// its memory nor the traffic between members is enough to take over a session. The ticket is known only to the page. Thread-safe.
/// </summary>
/// <param name="findOthers">Returns the ids of the other members.</param>
internal sealed class PageTickets(IPeerTransport peers, Func<IReadOnlyList<ulong>> findOthers, TimeProvider time) : IPageTicketService
{
    /// <summary>Maximum number of stored tickets. When it is reached, the oldest ones are removed.</summary>
    public const int MaxTickets = 10_000;

    /// <summary>The browser names the origin of its page, and members keep it in memory. Host names have at most 253 characters.</summary>
    private const int MaxOriginCharacters = 300;

    private const int SecretBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    /// <summary>A page renews its ticket each minute. The lifetime covers two missed renewals, since browsers slow down the timers of hidden pages.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<ByteString, StoredTicket> _tickets = [];

    public async ValueTask<string?> IssueAsync(PagePass pass, string? replaced, CancellationToken cancellation)
    {
        if (pass.Origin.Length > MaxOriginCharacters)
        {
            return null;
        }

        byte[] secret = RandomNumberGenerator.GetBytes(SecretBytes);
        string ticket = Base64Url.EncodeToString(secret);
        var content = new PageTicketContent { Origin = pass.Origin, Token = pass.Token ?? "", User = pass.User ?? "" };
        var request = new OfferPageTicketRequest
        {
            Fingerprint = FingerprintOf(ticket),
            SealedContent = Seal(content, secret),
            RemainingMs = (long)Lifetime.TotalMilliseconds,
            Replaced = replaced is null ? ByteString.Empty : FingerprintOf(replaced),
        };
        OfferPageTicketResponse?[] responses = await Task.WhenAll(
            AskOthers(PeerMethod.OfferPageTicket, request, OfferPageTicketResponse.Parser, cancellation));
        return responses.Any(response => response is not null) ? ticket : null;
    }

    public async ValueTask<PagePass?> RedeemAsync(string ticket)
    {
        if (!Base64Url.IsValid(ticket, out int secretLength) || secretLength != SecretBytes)
        {
            return null;
        }

        var request = new TakePageTicketRequest { Fingerprint = FingerprintOf(ticket) };
        if (!TryTake(request.Fingerprint, out ByteString? sealedContent))
        {
            return null;
        }

        // The other members are always asked, because the ticket must end there too. If this member has the ticket, there is no need to wait for them.
        Task<ByteString?> takenFromOthers = TakeFromOthersAsync(request);
        sealedContent ??= await takenFromOthers;
        return sealedContent is null ? null : Open(sealedContent, Base64Url.DecodeFromChars(ticket));
    }

    /// <summary>Stores the ticket of a page that another member serves.</summary>
    public OfferPageTicketResponse Answer(OfferPageTicketRequest request)
    {
        var lifetime = TimeSpan.FromMilliseconds(Math.Clamp(request.RemainingMs, 0, Lifetime.TotalMilliseconds));
        lock (_gate)
        {
            _tickets.Remove(request.Replaced);
            if (_tickets.Count >= MaxTickets)
            {
                foreach (ByteString fingerprint in _tickets.OrderBy(ticket => ticket.Value.ReceivedAt).Take(MaxTickets / 10).Select(ticket => ticket.Key).ToList())
                {
                    _tickets.Remove(fingerprint);
                }
            }

            _tickets[request.Fingerprint] = new StoredTicket(request.SealedContent, time.GetTimestamp(), lifetime);
        }

        return new OfferPageTicketResponse();
    }

    /// <summary>Hands out a ticket that a page has used on another member.</summary>
    public TakePageTicketResponse Answer(TakePageTicketRequest request) =>
        new() { SealedContent = TryTake(request.Fingerprint, out ByteString? sealedContent) ? sealedContent ?? ByteString.Empty : ByteString.Empty };

    /// <summary>Ends a ticket. Returns false if it was used before or has expired. The content is null if this member does not know the ticket.</summary>
    private bool TryTake(ByteString fingerprint, out ByteString? sealedContent)
    {
        lock (_gate)
        {
            sealedContent = null;
            if (!_tickets.TryGetValue(fingerprint, out StoredTicket? ticket))
            {
                return true;
            }

            // The used ticket is remembered, because another member may not have ended it yet.
            _tickets[fingerprint] = ticket with { SealedContent = null };
            sealedContent = ticket.SealedContent;
            return sealedContent is not null && time.GetElapsedTime(ticket.ReceivedAt) < ticket.Lifetime;
        }
    }

    private async Task<ByteString?> TakeFromOthersAsync(TakePageTicketRequest request)
    {
        Task<TakePageTicketResponse?>[] responses = AskOthers(
            PeerMethod.TakePageTicket, request, TakePageTicketResponse.Parser, CancellationToken.None);
        await foreach (Task<TakePageTicketResponse?> response in Task.WhenEach(responses))
        {
            if (await response is { SealedContent: { IsEmpty: false } sealedContent })
            {
                return sealedContent;
            }
        }

        return null;
    }

    /// <summary>A response is null if its member does not answer, or is too old to know the method.</summary>
    private Task<T?>[] AskOthers<T>(PeerMethod method, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        byte[] bytes = request.ToByteArray();
        return [.. findOthers().Select(AskAsync)];

        async Task<T?> AskAsync(ulong member) =>
            (await peers.AskAsync(member, method, bytes, parser.ParseFrom, CallTimeout, time, cancellation)).Value;
    }

    private static ByteString FingerprintOf(string ticket) => ByteString.CopyFrom(SHA256.HashData(Encoding.ASCII.GetBytes(ticket)));

    // Each key encrypts one message, so the nonce can be constant.
    private static ByteString Seal(PageTicketContent content, byte[] secret)
    {
        byte[] plain = content.ToByteArray();
        byte[] sealedBytes = new byte[plain.Length + TagBytes];
        using AesGcm cipher = CreateCipher(secret);
        cipher.Encrypt(new byte[NonceBytes], plain, sealedBytes.AsSpan(0, plain.Length), sealedBytes.AsSpan(plain.Length));
        return UnsafeByteOperations.UnsafeWrap(sealedBytes);
    }

    private static PagePass? Open(ByteString sealedContent, byte[] secret)
    {
        if (sealedContent.Length < TagBytes)
        {
            return null;
        }

        byte[] plain = new byte[sealedContent.Length - TagBytes];
        using AesGcm cipher = CreateCipher(secret);
        try
        {
            cipher.Decrypt(new byte[NonceBytes], sealedContent.Span[..plain.Length], sealedContent.Span[plain.Length..], plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }

        PageTicketContent content = PageTicketContent.Parser.ParseFrom(plain);
        return new PagePass(content.Origin, content.Token.Length > 0 ? content.Token : null, content.User.Length > 0 ? content.User : null);
    }

    private static AesGcm CreateCipher(byte[] secret) => new(HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, 32, info: "webetcd page ticket"u8.ToArray()), TagBytes);

    /// <param name="SealedContent">Null after the ticket was used.</param>
    private sealed record StoredTicket(ByteString? SealedContent, long ReceivedAt, TimeSpan Lifetime);
}
