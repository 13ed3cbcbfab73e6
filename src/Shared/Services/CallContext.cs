using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Services;

/// <summary>The caller of a service, and its deadline. The APIs and the dashboard create one object for each call.</summary>
public sealed class CallContext
{
    /// <summary>The context of calls by the node itself, without an identity or a deadline.</summary>
    public static readonly CallContext None = new();

    /// <summary>The authentication token from the client; null if the client sent no token. It must never be logged.</summary>
    public string? Token { get; init; }

    /// <summary>True if <see cref="Token"/> may be a name and a password, in the form of HTTP's Basic authentication.</summary>
    public bool AcceptsPassword { get; init; }

    /// <summary>Common name of a verified client certificate (gRPC only); null without a certificate.</summary>
    public string? CertificateUser { get; init; }

    /// <summary>True if the call must fail while there is no leader (metadata <c>hasleader</c>).</summary>
    public bool RequireLeader { get; init; }

    /// <summary>
    /// True if a read may return this member's own, possibly old, state while there is no leader, instead of waiting for a leader. Only pages set this, and they
    /// show the user that the state may be old.
    /// </summary>
    public bool AcceptsLocalState { get; init; }

    /// <summary>
    /// True if the call comes from a dashboard page. The call may then use a session that began without a quorum, and a follower forwards a leadership transfer to the
    /// leader. For other callers, a follower rejects the transfer, as etcd does.
    /// </summary>
    public bool IsFromPage { get; init; }

    /// <summary>True if a standby cluster or a console makes the call to copy this cluster. Its reads do not wait for this cluster's own source.</summary>
    public bool IsReplication { get; init; }

    /// <summary>True if a page makes the call by itself, for example to stay up to date. The audit log leaves out such a read when it fails.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>
    /// For watches: true if the client reads rarely, but then reads all waiting responses. Its responses get a larger buffer. Otherwise missed events would often
    /// have to be read from history, which costs more than the buffer.
    /// </summary>
    public bool ReadsInBursts { get; init; }

    /// <summary>Address of the caller, for logs and for the list of clients.</summary>
    public string Peer { get; init; } = "";

    /// <summary>The origin that is stored with the changes of this call; null if unknown.</summary>
    public CallOrigin? Origin { get; init; }

    /// <summary>Name of the API, if <see cref="Origin"/> does not identify it; otherwise null.</summary>
    public string? Api { get; init; }

    /// <summary>
    /// True if the share of memory for requests counts this call's request until it is answered. The code that takes that memory sets it
    /// before it calls a service, so that a waiting write is not counted a second time.
    /// </summary>
    public bool IsRequestCounted { get; set; }

    /// <summary>
    /// Set if the node itself makes this transaction as a step of a run. Such a transaction may have any number of operations.
    /// </summary>
    public RunStep? RunStep { get; private init; }

    /// <summary>True for a watch or read that the node makes to serve another call, such as a lock. The client does not get its values.</summary>
    public bool IsInternal { get; private init; }

    /// <summary>A copy of this context with <see cref="IsInternal"/>.</summary>
    public CallContext AsInternal() => With(Origin, RunStep, isInternal: true, Cancellation);

    /// <summary>True for the internal watch of a read that waits for a change. Its client can repeat the read at any member.</summary>
    public bool IsBlockingRead { get; private init; }

    /// <summary>A copy of this context with <see cref="IsBlockingRead"/>, <see cref="IsInternal"/> and <see cref="RequireLeader"/>.</summary>
    public CallContext AsBlockingRead() => With(Origin, RunStep, isInternal: true, Cancellation, isBlockingRead: true);

    /// <summary>A copy of this context with another cancellation token.</summary>
    public CallContext WithCancellation(CancellationToken cancellation) => With(Origin, RunStep, IsInternal, cancellation);

    /// <summary>A copy of this context for one transaction of a run.</summary>
    public CallContext InRun(RunMark run, RunStep step) =>
        With((Origin ?? CallOrigin.Unknown).InRun(run), step, IsInternal, Cancellation);

    /// <summary>The note that is stored with the changes of this call; empty for none.</summary>
    public string Note => Origin?.Note ?? "";

    /// <summary>A copy of this context whose writes carry a note. If that is not valid, they are refused.</summary>
    public CallContext WithNote(string note) =>
        string.IsNullOrEmpty(note) && Note.Length == 0 ? this : With((Origin ?? CallOrigin.Unknown).WithNote(note), RunStep, IsInternal, Cancellation);

    /// <summary>Call before a write. Reads ignore notes.</summary>
    /// <exception cref="EtcdException">The caller has sent a note that is not valid.</exception>
    public void CheckNote()
    {
        if (Origin?.NoteRefusal is { } refusal)
        {
            throw new EtcdException(refusal);
        }
    }

    /// <summary>A copy of this context without <see cref="AcceptsLocalState"/>.</summary>
    public CallContext WithoutLocalState() => With(Origin, RunStep, IsInternal, Cancellation, keepsLocalState: false);

    private CallContext With(
        CallOrigin? origin,
        RunStep? step,
        bool isInternal,
        CancellationToken cancellation,
        bool keepsLocalState = true,
        bool isBlockingRead = false) => new()
    {
        Token = Token,
        AcceptsPassword = AcceptsPassword,
        CertificateUser = CertificateUser,
        RequireLeader = RequireLeader || isBlockingRead,
        AcceptsLocalState = AcceptsLocalState && keepsLocalState,
        IsFromPage = IsFromPage,
        IsReplication = IsReplication,
        IsAutomatic = IsAutomatic,
        ReadsInBursts = ReadsInBursts,
        Peer = Peer,
        Origin = origin,
        Api = Api,
        RunStep = step,
        IsInternal = isInternal,
        IsBlockingRead = IsBlockingRead || isBlockingRead,
        IsRequestCounted = IsRequestCounted,
        Cancellation = cancellation,
    };

    /// <summary>Cancelled when the client disconnects or its deadline passes.</summary>
    public CancellationToken Cancellation { get; init; }
}

/// <summary>
/// The origin of calls, which is stored with the changes that they make. Create it once for each connection, because the constructor encodes it for the log.
/// It never changes: a call with a note gets a copy, so the note cannot reach the next call.
/// </summary>
public sealed class CallOrigin
{
    /// <summary>Stands in for a missing origin.</summary>
    public static readonly CallOrigin Unknown = new(ChangeSource.Unknown);

    /// <summary>Changes by the server itself.</summary>
    public static readonly CallOrigin Server = new(ChangeSource.Server);

    /// <summary>Deletions of keys whose lease has expired.</summary>
    public static readonly CallOrigin LeaseExpiry = new(ChangeSource.LeaseExpiry);

    /// <summary>Maximum length of a client name in the log. Longer names are truncated.</summary>
    public const int MaxClientLength = 120;

    /// <param name="way">The API or page that the calls use.</param>
    /// <param name="address">The caller's address without the port; empty if unknown.</param>
    /// <param name="client">Name of the client program, as sent by the client. Only the first 120 characters are stored.</param>
    /// <param name="user">The user in the client's certificate. A signed-in user takes precedence.</param>
    public CallOrigin(ChangeSource way, string address = "", string client = "", string user = "")
        : this(way, address, client, user, note: "", noteRefusal: null)
    {
    }

    private CallOrigin(ChangeSource way, string address, string client, string user, string note, EtcdError? noteRefusal)
    {
        (Way, Address, Client, User) = (way, address, client, user);
        Note = note;
        NoteRefusal = noteRefusal;
        var encodedRow = new OriginRow { Way = (uint)way, User = user, Address = address, Client = client.Length > MaxClientLength ? client[..MaxClientLength] : client };
        encodedRow.Note = note.Length == 0 ? ByteString.Empty : ByteString.CopyFromUtf8(note);
        Encoded = encodedRow.ToByteString();
        encodedRow.Address = "";
        WithoutAddress = encodedRow.ToByteString();
    }

    public ChangeSource Way { get; }

    public string Address { get; }

    /// <summary>Name of the client program, as sent by the client, in full length.</summary>
    public string Client { get; }

    public string User { get; }

    /// <summary>A valid <see cref="ChangeNote"/>, or empty.</summary>
    public string Note { get; }

    /// <summary>Why the note that the caller has sent is not valid; otherwise null.</summary>
    public EtcdError? NoteRefusal { get; }

    /// <summary>The encoding in log entries.</summary>
    public ByteString Encoded { get; }

    /// <summary>The encoding in log entries if addresses must not be stored.</summary>
    public ByteString WithoutAddress { get; }

    /// <summary>A copy with this note, without the spaces around it, or with its <see cref="NoteRefusal"/>.</summary>
    public CallOrigin WithNote(string note)
    {
        ArgumentNullException.ThrowIfNull(note);
        string trimmed = note.Trim(' ');
        return ChangeNote.Check(trimmed) is { } refusal ? WithBadNote(refusal) : new CallOrigin(Way, Address, Client, User, trimmed, null);
    }

    /// <summary>A copy whose writes are refused.</summary>
    public CallOrigin WithBadNote(EtcdError refusal) => new(Way, Address, Client, User, "", refusal);

    /// <summary>Adds the mark to the name of the client. A long name is shortened, so that the mark is stored whole.</summary>
    internal CallOrigin InRun(RunMark run)
    {
        string word = run.Word;
        string client = Client[..Math.Min(Client.Length, MaxClientLength - word.Length - 1)];
        return new CallOrigin(Way, Address, client.Length == 0 ? word : $"{client} {word}", User, Note, NoteRefusal);
    }
}

/// <summary>A connection feature of requests through a trusted proxy: the original client.</summary>
public interface IForwardedClient
{
    /// <summary>Address of the client, without a port.</summary>
    string Address { get; }
}
