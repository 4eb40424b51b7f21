# One validator as a pool of workers on ECS Fargate, with its store, anchor and roles; see docs/operate/deploy.md#hosted-platforms.
# It matches CloudFormation's resource schemas, but has not run on AWS.
AWSTemplateFormatVersion: "2010-09-09"
Description: A Zefchain validator with a pool of workers

Parameters:
  Vpc: {Type: "AWS::EC2::VPC::Id"}
  PublicSubnets: {Type: "List<AWS::EC2::Subnet::Id>", Description: For the load balancer}
  PrivateSubnets:
    Type: List<AWS::EC2::Subnet::Id>
    Description: For the tasks, with routes to S3, the registry, Secrets Manager, CloudWatch Logs and the other validators
  StoreId:
    Type: String
    Default: ""
    AllowedPattern: ^([0-9a-f]{32})?$
    Description: The store's id. Leave it empty to create everything except the tasks, so that the store can be initialised
  AnchorBucket:
    Type: String
    Default: ""
    AllowedPattern: ^[a-z0-9.-]*$
    Description: Your own bucket in this region for the store's anchor. If it is empty, the stack's bucket is used
  Newcomer:
    Type: String
    Default: "false"
    AllowedValues: ["true", "false"]
    Description: The key is not in the genesis, because the validator joins later or has replaced its key
  StoreSuffix:
    Type: String
    Default: ""
    AllowedPattern: ^[a-z0-9-]*$
    Description: Appended to the prefixes of the store and the anchor. Each new key needs another one, such as -2
  Image: {Type: String, Default: "", Description: "The output of `make image`, in a registry"}
  Architecture: {Type: String, Default: X86_64, AllowedValues: [X86_64, ARM64]}
  WorkersMin: {Type: Number, Default: 2, MinValue: 1}
  WorkersMax: {Type: Number, Default: 16, MinValue: 1}

Conditions:
  Serves: !Not [!Equals [!Ref StoreId, ""]]
  HasOwnAnchor: !Not [!Equals [!Ref AnchorBucket, ""]]

Resources:
  # A validator that loses its store needs a new key, so the bucket outlives the stack.
  Store:
    Type: AWS::S3::Bucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration:
        {BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true}

  # Never back it up or enable versioning. The tasks use it unless AnchorBucket names another.
  Anchor:
    Type: AWS::S3::Bucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration:
        {BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true}

  # Both are created empty. Their values are JSON objects of file names and contents.
  Genesis:
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: {Description: genesis.json and network.json}

  Keys:
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      Description: validator.key, passphrase, ca.pem, pool.pem, pool.key, controller.pem and controller.key

  TaskRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - {Effect: Allow, Action: "sts:AssumeRole", Principal: {Service: ecs-tasks.amazonaws.com}}
      Policies:
        - PolicyName: store
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"]
                Resource: !Sub ${Store.Arn}/validator${StoreSuffix}/*
              - Effect: Allow
                Action:
                  - s3:ListBucket
                  - s3:GetBucketVersioning
                  - s3:GetLifecycleConfiguration
                  - s3:GetBucketObjectLockConfiguration
                Resource: !GetAtt Store.Arn
        - PolicyName: anchor
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"]
                Resource: !If
                  - HasOwnAnchor
                  - !Sub arn:${AWS::Partition}:s3:::${AnchorBucket}/anchor${StoreSuffix}/*
                  - !Sub ${Anchor.Arn}/anchor${StoreSuffix}/*
              - Effect: Allow
                Action:
                  - s3:ListBucket
                  - s3:GetBucketVersioning
                  - s3:GetLifecycleConfiguration
                  - s3:GetBucketObjectLockConfiguration
                Resource: !If [HasOwnAnchor, !Sub "arn:${AWS::Partition}:s3:::${AnchorBucket}", !GetAtt Anchor.Arn]

  # What starts the tasks. The tasks themselves cannot read the secrets of other roles.
  ExecutionRole:
    Type: AWS::IAM::Role
    Condition: Serves
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - {Effect: Allow, Action: "sts:AssumeRole", Principal: {Service: ecs-tasks.amazonaws.com}}
      ManagedPolicyArns:
        - !Sub arn:${AWS::Partition}:iam::aws:policy/service-role/AmazonECSTaskExecutionRolePolicy
      Policies:
        - PolicyName: secrets
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - {Effect: Allow, Action: "secretsmanager:GetSecretValue", Resource: [!Ref Keys, !Ref Genesis]}

  Cluster:
    Type: AWS::ECS::Cluster

  Logs:
    Type: AWS::Logs::LogGroup
    Properties: {RetentionInDays: 30}

  FrontGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The load balancer, open to clients
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 7000, ToPort: 7000, CidrIp: 0.0.0.0/0}

  BalancerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Balancers
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 7000, ToPort: 7000, SourceSecurityGroupId: !Ref FrontGroup}
        - {IpProtocol: tcp, FromPort: 7009, ToPort: 7009, SourceSecurityGroupId: !Ref FrontGroup}

  ControllerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties: {GroupDescription: Controllers, VpcId: !Ref Vpc}

  WorkerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Workers
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 7001, ToPort: 7001, SourceSecurityGroupId: !Ref BalancerGroup}
        - {IpProtocol: tcp, FromPort: 7002, ToPort: 7002, SourceSecurityGroupId: !Ref ControllerGroup}

  WorkersReachEachOther:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      {GroupId: !Ref WorkerGroup, IpProtocol: tcp, FromPort: 7002, ToPort: 7002, SourceSecurityGroupId: !Ref WorkerGroup}

  Front:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Properties:
      Type: network
      Scheme: internet-facing
      Subnets: !Ref PublicSubnets
      SecurityGroups: [!Ref FrontGroup]
      LoadBalancerAttributes:
        - {Key: load_balancing.cross_zone.enabled, Value: "true"}

  Targets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: !Ref Vpc
      TargetType: ip
      Protocol: TCP
      Port: 7000
      HealthCheckProtocol: HTTP
      HealthCheckPort: "7009"
      HealthCheckPath: /readyz
      HealthCheckIntervalSeconds: 10
      TargetGroupAttributes:
        # Balancers limit connections by the client's address.
        - {Key: preserve_client_ip.enabled, Value: "true"}
        - {Key: deregistration_delay.timeout_seconds, Value: "30"}

  Listener:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties:
      LoadBalancerArn: !Ref Front
      Protocol: TCP
      Port: 7000
      DefaultActions:
        - {Type: forward, TargetGroupArn: !Ref Targets}

  WorkerTask:
    Type: AWS::ECS::TaskDefinition
    Condition: Serves
    Properties:
      RequiresCompatibilities: [FARGATE]
      NetworkMode: awsvpc
      Cpu: "1024"
      Memory: "4096"
      RuntimePlatform: {OperatingSystemFamily: LINUX, CpuArchitecture: !Ref Architecture}
      TaskRoleArn: !GetAtt TaskRole.Arn
      ExecutionRoleArn: !GetAtt ExecutionRole.Arn
      ContainerDefinitions:
        - Name: worker
          Image: !Ref Image
          StopTimeout: 120
          HealthCheck:
            Command: [CMD, health-check, "127.0.0.1:7009", /var/lib/zef/was-ready]
            Interval: 10
            Timeout: 10
            Retries: 6
            StartPeriod: 300
          EntryPoint:
            - with-files
            - /var/lib/zef/genesis.json=GENESIS
            - /var/lib/zef/validator.key=VALIDATOR_KEY
            - /var/lib/zef/passphrase=PASSPHRASE
            - /var/lib/zef/ca.pem=CA
            - /var/lib/zef/pool.pem=CERTIFICATE
            - /var/lib/zef/pool.key=CERTIFICATE_KEY
            - --
            - zef
            - worker
          Command:
            - --name=auto
            - --genesis=/var/lib/zef/genesis.json
            - --key=/var/lib/zef/validator.key
            - --passphrase-file=/var/lib/zef/passphrase
            - --tls=/var/lib/zef
            - --listen=0.0.0.0:7001
            - --internal-listen=0.0.0.0:7002
            - --successor-wait-s=60
            - --flushes-per-second=40
            - --metrics=0.0.0.0:7009
            - --wait-for-store
            - --log-format=json
          Environment:
            - {Name: ZEF_STORE, Value: !Sub "s3://${Store}/validator${StoreSuffix}?region=${AWS::Region}"}
            - {Name: ZEF_STORE_ID, Value: !Ref StoreId}
            - Name: ZEF_ANCHOR
              Value: !If
                - HasOwnAnchor
                - !Sub s3://${AnchorBucket}/anchor${StoreSuffix}?region=${AWS::Region}
                - !Sub s3://${Anchor}/anchor${StoreSuffix}?region=${AWS::Region}
            - {Name: ZEF_NEWCOMER, Value: !Ref Newcomer}
          Secrets:
            - {Name: GENESIS, ValueFrom: !Sub "${Genesis}:genesis.json::"}
            - {Name: VALIDATOR_KEY, ValueFrom: !Sub "${Keys}:validator.key::"}
            - {Name: PASSPHRASE, ValueFrom: !Sub "${Keys}:passphrase::"}
            - {Name: CA, ValueFrom: !Sub "${Keys}:ca.pem::"}
            - {Name: CERTIFICATE, ValueFrom: !Sub "${Keys}:pool.pem::"}
            - {Name: CERTIFICATE_KEY, ValueFrom: !Sub "${Keys}:pool.key::"}
          PortMappings: [{ContainerPort: 7001}, {ContainerPort: 7002}]
          LogConfiguration:
            LogDriver: awslogs
            Options: {awslogs-group: !Ref Logs, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: worker}

  ControllerTask:
    Type: AWS::ECS::TaskDefinition
    Condition: Serves
    Properties:
      RequiresCompatibilities: [FARGATE]
      NetworkMode: awsvpc
      Cpu: "256"
      Memory: "512"
      RuntimePlatform: {OperatingSystemFamily: LINUX, CpuArchitecture: !Ref Architecture}
      TaskRoleArn: !GetAtt TaskRole.Arn
      ExecutionRoleArn: !GetAtt ExecutionRole.Arn
      ContainerDefinitions:
        - Name: controller
          Image: !Ref Image
          StopTimeout: 10
          HealthCheck:
            Command: [CMD, health-check, "127.0.0.1:7009", /var/lib/zef/was-ready]
            Interval: 10
            Timeout: 10
            Retries: 6
            StartPeriod: 300
          EntryPoint:
            - with-files
            - /var/lib/zef/genesis.json=GENESIS
            - /var/lib/zef/network.json=NETWORK
            - /var/lib/zef/ca.pem=CA
            - /var/lib/zef/controller.pem=CERTIFICATE
            - /var/lib/zef/controller.key=CERTIFICATE_KEY
            - --
            - zef
            - controller
          Command:
            - --pool
            - --genesis=/var/lib/zef/genesis.json
            - --network=/var/lib/zef/network.json
            - --tls=/var/lib/zef
            - --metrics=0.0.0.0:7009
            - --wait-for-store
            - --log-format=json
          Environment:
            - {Name: ZEF_STORE, Value: !Sub "s3://${Store}/validator${StoreSuffix}?region=${AWS::Region}"}
            - {Name: ZEF_STORE_ID, Value: !Ref StoreId}
            - Name: ZEF_ANCHOR
              Value: !If
                - HasOwnAnchor
                - !Sub s3://${AnchorBucket}/anchor${StoreSuffix}?region=${AWS::Region}
                - !Sub s3://${Anchor}/anchor${StoreSuffix}?region=${AWS::Region}
          Secrets:
            - {Name: GENESIS, ValueFrom: !Sub "${Genesis}:genesis.json::"}
            - {Name: NETWORK, ValueFrom: !Sub "${Genesis}:network.json::"}
            - {Name: CA, ValueFrom: !Sub "${Keys}:ca.pem::"}
            - {Name: CERTIFICATE, ValueFrom: !Sub "${Keys}:controller.pem::"}
            - {Name: CERTIFICATE_KEY, ValueFrom: !Sub "${Keys}:controller.key::"}
          LogConfiguration:
            LogDriver: awslogs
            Options: {awslogs-group: !Ref Logs, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: controller}

  BalancerTask:
    Type: AWS::ECS::TaskDefinition
    Condition: Serves
    Properties:
      RequiresCompatibilities: [FARGATE]
      NetworkMode: awsvpc
      Cpu: "512"
      Memory: "1024"
      RuntimePlatform: {OperatingSystemFamily: LINUX, CpuArchitecture: !Ref Architecture}
      TaskRoleArn: !GetAtt TaskRole.Arn
      ExecutionRoleArn: !GetAtt ExecutionRole.Arn
      ContainerDefinitions:
        - Name: balancer
          Image: !Ref Image
          StopTimeout: 40
          EntryPoint:
            - zef
            - balancer
          Command:
            - --listen=0.0.0.0:7000
            - --metrics=0.0.0.0:7009
            - --wait-for-store
            - --log-format=json
          Environment:
            - {Name: ZEF_STORE, Value: !Sub "s3://${Store}/validator${StoreSuffix}?region=${AWS::Region}"}
            - {Name: ZEF_STORE_ID, Value: !Ref StoreId}
          PortMappings: [{ContainerPort: 7000}, {ContainerPort: 7009}]
          LogConfiguration:
            LogDriver: awslogs
            Options: {awslogs-group: !Ref Logs, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: balancer}

  # No DesiredCount: the autoscaler sets it, and an update must not change it.
  Workers:
    Type: AWS::ECS::Service
    Condition: Serves
    DependsOn: WorkersReachEachOther
    Properties:
      Cluster: !Ref Cluster
      LaunchType: FARGATE
      TaskDefinition: !Ref WorkerTask
      DeploymentConfiguration:
        MinimumHealthyPercent: 100
        MaximumPercent: 200
        DeploymentCircuitBreaker: {Enable: true, Rollback: false}
      NetworkConfiguration:
        AwsvpcConfiguration: {Subnets: !Ref PrivateSubnets, SecurityGroups: [!Ref WorkerGroup]}

  Controllers:
    Type: AWS::ECS::Service
    Condition: Serves
    Properties:
      Cluster: !Ref Cluster
      LaunchType: FARGATE
      TaskDefinition: !Ref ControllerTask
      DesiredCount: 2
      DeploymentConfiguration:
        MinimumHealthyPercent: 100
        MaximumPercent: 200
        DeploymentCircuitBreaker: {Enable: true, Rollback: false}
      NetworkConfiguration:
        AwsvpcConfiguration: {Subnets: !Ref PrivateSubnets, SecurityGroups: [!Ref ControllerGroup]}

  Balancers:
    Type: AWS::ECS::Service
    Condition: Serves
    DependsOn: Listener
    Properties:
      Cluster: !Ref Cluster
      LaunchType: FARGATE
      TaskDefinition: !Ref BalancerTask
      DesiredCount: 2
      DeploymentConfiguration:
        MinimumHealthyPercent: 100
        MaximumPercent: 200
        DeploymentCircuitBreaker: {Enable: true, Rollback: false}
      NetworkConfiguration:
        AwsvpcConfiguration: {Subnets: !Ref PrivateSubnets, SecurityGroups: [!Ref BalancerGroup]}
      HealthCheckGracePeriodSeconds: 120
      LoadBalancers:
        - {ContainerName: balancer, ContainerPort: 7000, TargetGroupArn: !Ref Targets}

  WorkerCount:
    Type: AWS::ApplicationAutoScaling::ScalableTarget
    Condition: Serves
    Properties:
      ServiceNamespace: ecs
      ScalableDimension: ecs:service:DesiredCount
      ResourceId: !Sub service/${Cluster}/${Workers.Name}
      MinCapacity: !Ref WorkersMin
      MaxCapacity: !Ref WorkersMax

  WorkerScaling:
    Type: AWS::ApplicationAutoScaling::ScalingPolicy
    Condition: Serves
    Properties:
      PolicyName: cpu
      PolicyType: TargetTrackingScaling
      ScalingTargetId: !Ref WorkerCount
      TargetTrackingScalingPolicyConfiguration:
        PredefinedMetricSpecification: {PredefinedMetricType: ECSServiceAverageCPUUtilization}
        TargetValue: 60
        ScaleOutCooldown: 30
        ScaleInCooldown: 300

Outputs:
  Store:
    Value: !Sub s3://${Store}/validator${StoreSuffix}?region=${AWS::Region}
  Anchor:
    Value: !If
      - HasOwnAnchor
      - !Sub s3://${AnchorBucket}/anchor${StoreSuffix}?region=${AWS::Region}
      - !Sub s3://${Anchor}/anchor${StoreSuffix}?region=${AWS::Region}
  AnchorBucket:
    Value: !If [HasOwnAnchor, !Ref AnchorBucket, !Ref Anchor]
  TaskRole:
    Value: !GetAtt TaskRole.Arn
  Genesis:
    Value: !Ref Genesis
  Keys:
    Value: !Ref Keys
  Address:
    Value: !Sub ${Front.DNSName}:7000
