namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode KeysOpen { get; } = new(
        "keys-open", FindingTopic.Settings, FindingScope.ThisMember,
        "Authentication was turned off while a client port beyond loopback relies on it.");

    public static FindingCode SecretFile { get; } = new(
        "secret-file", FindingTopic.Members, FindingScope.AllMembers,
        "The members' secret files or revocations differ, or a rotation or the move to a secret file is unfinished.");

    public static FindingCode BrowserNames { get; } = new(
        "browser-names", FindingTopic.Settings, FindingScope.ThisMember,
        "The member's certificate has a name that the browser CA does not cover.");

    public static FindingCode SecretFileDates { get; } = new(
        "secret-file-dates", FindingTopic.Settings, FindingScope.ThisMember,
        "The secret file expires soon, or is not valid.");

    public static FindingCode CertificateDates { get; } = new(
        "certificate-dates", FindingTopic.Settings, FindingScope.ThisMember,
        "One of the member's certificates expires soon, or is not valid.");

    public static FindingCode IntermediateDates { get; } = new(
        "intermediate-dates", FindingTopic.Settings, FindingScope.ThisMember,
        "An intermediate certificate expires soon, or is not valid.");

    public static FindingCode AuthorityDates { get; } = new(
        "authority-dates", FindingTopic.Settings, FindingScope.ThisMember,
        "A CA certificate expires soon, or is not valid.");

    public static FindingCode ClientCertificateDates { get; } = new(
        "client-certificate-dates", FindingTopic.Settings, FindingScope.ThisMember,
        "The certificate of a connected client expires soon, or is not valid.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode TokenDates { get; } = new(
        "token-dates", FindingTopic.Settings, FindingScope.ThisMember,
        "A named token that clients use expires soon, or has expired.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode TlsFileUnusable { get; } = new(
        "tls-file-unusable", FindingTopic.Settings, FindingScope.ThisMember,
        "A TLS file cannot be used, so the next start would fail.");
}
