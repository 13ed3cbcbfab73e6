using System.Collections.Immutable;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace WebEtcd.Architecture.Tests;

/// <summary>
/// The references between the folders (namespaces) of an assembly, read from its metadata and code: a folder uses another one if one of its types names a type there
/// in its base, members, attributes or code. Constants are not found, since the compiler replaces them by their values.
/// </summary>
internal sealed class FolderDependencies
{
    private static readonly Dictionary<int, OperandType> Operands = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => (int)(ushort)code.Value, code => code.OperandType);

    private readonly MetadataReader _metadata;
    private readonly PEReader _file;
    private readonly TypeCollector _collector = new();
    private readonly SortedDictionary<string, SortedDictionary<string, string>> _uses = new(StringComparer.Ordinal);

    private FolderDependencies(PEReader file)
    {
        _file = file;
        _metadata = file.GetMetadataReader();
    }

    /// <summary>For each folder, the folders that it uses, each with an example: "user type -> used type".</summary>
    public static IReadOnlyDictionary<string, SortedDictionary<string, string>> Of(string assembly)
    {
        using PEReader file = new(File.OpenRead(assembly));
        FolderDependencies dependencies = new(file);
        foreach (TypeDefinitionHandle handle in dependencies._metadata.TypeDefinitions)
        {
            dependencies.Read(handle);
        }

        return dependencies._uses;
    }

    /// <summary>The same for the top folders, each with all folders inside it.</summary>
    public static IReadOnlyDictionary<string, SortedDictionary<string, string>> OfTopFolders(IReadOnlyDictionary<string, SortedDictionary<string, string>> uses)
    {
        SortedDictionary<string, SortedDictionary<string, string>> outer = new(StringComparer.Ordinal);
        foreach ((string folder, SortedDictionary<string, string> others) in uses)
        {
            foreach ((string other, string example) in others.Where(other => TopOf(other.Key) != TopOf(folder)))
            {
                if (!outer.TryGetValue(TopOf(folder), out SortedDictionary<string, string>? used))
                {
                    outer[TopOf(folder)] = used = new(StringComparer.Ordinal);
                }

                used.TryAdd(TopOf(other), example);
            }
        }

        return outer;
    }

    // Generated types have no namespace, or that of their generator.
    private static bool IsFolder(string name) => name.StartsWith("WebEtcd.", StringComparison.Ordinal);

    // WebEtcd, the assembly, the folder.
    private static string TopOf(string folder) => string.Join('.', folder.Split('.').Take(3));

    private void Read(TypeDefinitionHandle handle)
    {
        TypeDefinition type = _metadata.GetTypeDefinition(handle);
        _collector.Found.Clear();
        Note(type.BaseType);
        foreach (InterfaceImplementationHandle contract in type.GetInterfaceImplementations())
        {
            Note(_metadata.GetInterfaceImplementation(contract).Interface);
        }

        foreach (CustomAttributeHandle attribute in type.GetCustomAttributes())
        {
            Note(_metadata.GetCustomAttribute(attribute).Constructor);
        }

        foreach (FieldDefinitionHandle field in type.GetFields())
        {
            _metadata.GetFieldDefinition(field).DecodeSignature(_collector, null);
        }

        foreach (MethodDefinitionHandle method in type.GetMethods())
        {
            MethodDefinition definition = _metadata.GetMethodDefinition(method);
            definition.DecodeSignature(_collector, null);
            if (definition.RelativeVirtualAddress != 0)
            {
                Read(_file.GetMethodBody(definition.RelativeVirtualAddress));
            }
        }

        (string user, string folder) = NameOf(handle);
        foreach (TypeDefinitionHandle found in _collector.Found)
        {
            (string used, string other) = NameOf(found);
            if (other != folder && IsFolder(other) && IsFolder(folder))
            {
                if (!_uses.TryGetValue(folder, out SortedDictionary<string, string>? others))
                {
                    _uses[folder] = others = new(StringComparer.Ordinal);
                }

                others.TryAdd(other, $"{user} -> {used}");
            }
        }
    }

    private void Read(MethodBodyBlock body)
    {
        if (!body.LocalSignature.IsNil)
        {
            _metadata.GetStandaloneSignature(body.LocalSignature).DecodeLocalSignature(_collector, null);
        }

        BlobReader code = body.GetILReader();
        while (code.RemainingBytes > 0)
        {
            int operation = code.ReadByte();
            if (operation == 0xFE)
            {
                operation = 0xFE00 | code.ReadByte();
            }

            switch (Operands[operation])
            {
                case OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineTok or OperandType.InlineType:
                    Note(MetadataTokens.EntityHandle(code.ReadInt32()));
                    break;
                case OperandType.InlineSwitch:
                    int targets = code.ReadInt32();
                    code.Offset += targets * 4;
                    break;
                case OperandType kind:
                    code.Offset += SizeOf(kind);
                    break;
            }
        }
    }

    private static int SizeOf(OperandType operand) => operand switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        _ => 4,
    };

    private void Note(EntityHandle handle)
    {
        if (handle.IsNil)
        {
            return;
        }

        switch (handle.Kind)
        {
            case HandleKind.TypeDefinition:
                _collector.Found.Add((TypeDefinitionHandle)handle);
                break;
            case HandleKind.TypeSpecification:
                _metadata.GetTypeSpecification((TypeSpecificationHandle)handle).DecodeSignature(_collector, null);
                break;
            case HandleKind.FieldDefinition:
                Note(_metadata.GetFieldDefinition((FieldDefinitionHandle)handle).GetDeclaringType());
                break;
            case HandleKind.MethodDefinition:
                Note(_metadata.GetMethodDefinition((MethodDefinitionHandle)handle).GetDeclaringType());
                break;
            case HandleKind.MemberReference:
                Note(_metadata.GetMemberReference((MemberReferenceHandle)handle).Parent);
                break;
            case HandleKind.MethodSpecification:
                MethodSpecification method = _metadata.GetMethodSpecification((MethodSpecificationHandle)handle);
                method.DecodeSignature(_collector, null);
                Note(method.Method);
                break;
        }
    }

    // A nested type belongs to the folder of its outer type.
    private (string Type, string Folder) NameOf(TypeDefinitionHandle handle)
    {
        TypeDefinition type = _metadata.GetTypeDefinition(handle);
        while (!type.GetDeclaringType().IsNil)
        {
            type = _metadata.GetTypeDefinition(type.GetDeclaringType());
        }

        return (_metadata.GetString(type.Name), _metadata.GetString(type.Namespace));
    }

    /// <summary>Collects the types of the assembly in a signature.</summary>
    private sealed class TypeCollector : ISignatureTypeProvider<bool, object?>
    {
        public HashSet<TypeDefinitionHandle> Found { get; } = [];

        public bool GetTypeFromDefinition(MetadataReader reader, TypeDefinitionHandle handle, byte rawTypeKind) => Found.Add(handle);

        public bool GetTypeFromSpecification(MetadataReader reader, object? genericContext, TypeSpecificationHandle handle, byte rawTypeKind)
            => reader.GetTypeSpecification(handle).DecodeSignature(this, genericContext);

        public bool GetTypeFromReference(MetadataReader reader, TypeReferenceHandle handle, byte rawTypeKind) => false;

        public bool GetArrayType(bool elementType, ArrayShape shape) => false;

        public bool GetByReferenceType(bool elementType) => false;

        public bool GetFunctionPointerType(MethodSignature<bool> signature) => false;

        public bool GetGenericInstantiation(bool genericType, ImmutableArray<bool> typeArguments) => false;

        public bool GetGenericMethodParameter(object? genericContext, int index) => false;

        public bool GetGenericTypeParameter(object? genericContext, int index) => false;

        public bool GetModifiedType(bool modifier, bool unmodifiedType, bool isRequired) => false;

        public bool GetPinnedType(bool elementType) => false;

        public bool GetPointerType(bool elementType) => false;

        public bool GetPrimitiveType(PrimitiveTypeCode typeCode) => false;

        public bool GetSZArrayType(bool elementType) => false;
    }
}
