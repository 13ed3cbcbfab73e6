namespace WebEtcd.Shared.Observation;

/// <summary>What a member has read from its --tls-secret-file. It contains nothing secret.</summary>
public sealed record SecretView
{
    /// <summary>The generations that the member trusts; the first one signs. Empty without the flag.</summary>
    [FieldNumber(1)]
    public IReadOnlyList<GenerationView> Generations { get; init; } = [];

    /// <summary>Open connections whose other side has a certificate of the generation that the last step of a rotation removes.</summary>
    [FieldNumber(2)]
    public int OldConnections { get; init; }

    /// <summary>True if the peer port has no TLS, or a certificate that is not from the file.</summary>
    [FieldNumber(3)]
    public bool ShowsOtherCertificate { get; init; }

    /// <summary>True if the peer port accepts certificates that are not from the file.</summary>
    [FieldNumber(4)]
    public bool AcceptsOtherCertificates { get; init; }

    /// <summary>True for a member with a secret file. The previous release reads the next four values only with it.</summary>
    [FieldNumber(5)]
    public bool KnowsWithdrawals { get; init; }

    /// <summary>How many users and single certificates the file withdraws.</summary>
    [FieldNumber(6)]
    public int Withdrawals { get; init; }

    /// <summary>Equal on members that have the same withdrawals; empty without any.</summary>
    [FieldNumber(7)]
    public string WithdrawalDigest { get; init; } = "";

    /// <summary>The certificates of users that have open connections. It names users, so show it only to root.</summary>
    [FieldNumber(8)]
    public IReadOnlyList<CertificateUseView> InUse { get; init; } = [];

    /// <summary>Certificates beyond those that <see cref="InUse"/> has room for.</summary>
    [FieldNumber(9)]
    public int InUseLeftOut { get; init; }

    public SecretStage Stage => Generations switch
    {
        [] => SecretStage.None,
        [var signing, var other] => signing.Number < other.Number ? SecretStage.Trusting : SecretStage.Switched,
        _ => SecretStage.Settled,
    };
}

/// <summary>A pair of authorities in a secret file.</summary>
public sealed record GenerationView
{
    [FieldNumber(1)]
    public int Number { get; init; }

    /// <summary>Differs between two generations that were made separately, and have the same number.</summary>
    [FieldNumber(2)]
    public string Id { get; init; } = "";

    [FieldNumber(3)]
    public DateTimeOffset EndsAt { get; init; }
}

/// <summary>A certificate of <c>webetcd tls client</c> with open connections to one member.</summary>
public sealed record CertificateUseView
{
    [FieldNumber(1)]
    public string Serial { get; init; } = "";

    [FieldNumber(2)]
    public string User { get; init; } = "";

    [FieldNumber(3)]
    public int Generation { get; init; }

    [FieldNumber(4)]
    public int Connections { get; init; }
}

/// <summary>How far a secret file is in a rotation.</summary>
public enum SecretStage
{
    /// <summary>There is no file.</summary>
    None,

    /// <summary>The file has one generation.</summary>
    Settled,

    /// <summary>The old generation signs, and the new one is trusted.</summary>
    Trusting,

    /// <summary>The new generation signs, and the old one is trusted.</summary>
    Switched,
}
